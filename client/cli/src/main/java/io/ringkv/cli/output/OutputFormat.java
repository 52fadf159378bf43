package io.ringkv.cli.output;

import java.util.Locale;

/** The format of a command's standard output. */
public enum OutputFormat {
    /** Human-readable columns or plain text. */
    TABLE,
    /** One JSON document with a {@code schema} field; only ever gains fields. */
    JSON,
    /** One JSON object per line, written as results arrive. */
    JSONL,
    /** Exactly the bytes of values, nothing else. */
    RAW,
    /** An SVG image; supported only by commands that draw something. */
    SVG;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
