package io.ringkv.cli.transfer.format;

/** The records of an import, in the order of the input. */
public interface RecordSource {
    /**
     * Passes all records to the sink.
     *
     * @throws io.ringkv.common.error.RingKvException if the input cannot be read or is malformed
     */
    void read(Sink sink) throws InterruptedException;

    /** Receives a record and the number of the line in which it begins. */
    interface Sink {
        void accept(long line, TransferRecord record) throws InterruptedException;
    }
}
