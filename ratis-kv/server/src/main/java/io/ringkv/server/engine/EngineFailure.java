package io.ringkv.server.engine;

import io.ringkv.common.id.ShardId;
import io.ringkv.server.shard.Position;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.snapshot.StateDamagedException;
import java.io.IOException;

/**
 * The cause of an engine's failure.
 *
 * @param reason human-readable description
 * @param isDamage whether the store or its disk is at fault rather than the log, so that rebuilding the state from
 *     snapshot and log would fix it
 */
record EngineFailure(String reason, boolean isDamage) {

    /** Classifies an unexpected error. MapDB reports corruption through both exceptions and errors. */
    static EngineFailure of(ShardId shard, Position position, Throwable cause) {
        String text = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
        boolean isDamage = false;
        for (Throwable each = cause; each != null; each = each.getCause()) {
            isDamage |= each instanceof StoreException
                    || each instanceof IOException
                    || each instanceof StateDamagedException
                    || each instanceof AssertionError
                    || each instanceof InternalError;
        }
        return new EngineFailure("shard " + shard + " stopped at " + position + ": " + text, isDamage);
    }
}
