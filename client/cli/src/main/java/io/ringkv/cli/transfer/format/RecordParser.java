package io.ringkv.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;

/** Reads the records of one family of formats. It may be used for several passes over the same input. */
interface RecordParser {
    /** Longest row or JSON record: the largest value with every byte escaped, and room for the key. */
    int MAX_RECORD_CHARS = 8 << 20;

    void parse(Reader in, RecordSource.Sink sink) throws IOException, InterruptedException;

    /** Describes the format for a person; valid after a pass. */
    String format();
}
