package io.ringkv.cli.shell;

/** How text is split into commands and words. */
public enum Syntax {
    /** One command per line. */
    LINES,
    /** Semicolons separate commands too. */
    SEMICOLONS,
    /** Also the quotes and escapes of a Unix shell, on which scripts for {@code dev} of the first release rely. */
    DEV_SCRIPT
}
