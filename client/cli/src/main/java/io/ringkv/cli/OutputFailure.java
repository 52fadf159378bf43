package io.ringkv.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Locale;

/** Standard output cannot be written: its disk is full, or whoever read it has closed it. */
public final class OutputFailure extends UncheckedIOException {
    private static final long serialVersionUID = 1L;

    private final boolean toPipe;

    /** @param toPipe whether standard output is known to be a pipe */
    OutputFailure(IOException cause, boolean toPipe) {
        super("Standard output cannot be written: " + cause.getMessage(), cause);
        this.toPipe = toPipe;
    }

    /**
     * Whether nobody reads any more, the only thing that goes wrong with a pipe. Java gives no error number, only the system's words,
     * in its language.
     */
    boolean closedPipe() {
        return toPipe || String.valueOf(getMessage()).toLowerCase(Locale.ROOT).contains("pipe");
    }
}
