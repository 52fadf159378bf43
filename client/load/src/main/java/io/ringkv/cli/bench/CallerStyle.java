package io.ringkv.cli.bench;

import java.util.Locale;

/** How the callers of a measurement wait for their answers. */
public enum CallerStyle {
    /**
     * One thread per caller, blocked until the reply, as in most programs. Costs two context switches per operation.
     */
    BLOCKING,
    /** A callback each, on the client's own threads: the next operation is sent from where the answer arrived. */
    ASYNC;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
