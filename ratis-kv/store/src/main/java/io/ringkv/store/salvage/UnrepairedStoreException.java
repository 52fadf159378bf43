package io.ringkv.store.salvage;

import io.ringkv.shard.Position;
import java.io.IOException;

/** A replica keeps its files and stays closed, because its store is damaged and nothing can replace that now. */
public final class UnrepairedStoreException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient Position logEnd;

    UnrepairedStoreException(String message, Position logEnd) {
        super(message);
        this.logEnd = logEnd;
    }

    /** The last entry in the replica's files. */
    public Position logEnd() {
        return logEnd;
    }
}
