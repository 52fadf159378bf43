package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.shard.ShardMeta;
import org.jspecify.annotations.Nullable;

/** Checks that the keys of an operation are within the token range that a shard has applied. */
public final class RangeCheck {
    private RangeCheck() {}

    /** Why the shard cannot serve the keys; null when it can. */
    public static @Nullable Refusal check(OperationBody body, ShardMeta meta, RedirectHints records) {
        MessageBody parsed = body.parsed();
        if (parsed != null && !parsed.routedByToken()) {
            return null;
        }
        int inside = body.keysInside(meta.range());
        if (inside == body.keyCount()) {
            return null;
        }
        Token outside = body.token(body.firstOutside(meta.range()));
        String where = "Shard " + meta.shard() + " holds the tokens " + meta.range() + ", not " + outside;
        if (inside > 0) {
            return Refusal.of(ErrorCode.BATCH_SPANS_SHARDS, where);
        }
        return records.withOwner(Refusal.of(ErrorCode.NOT_RESPONSIBLE, where), outside);
    }

    /** The same for a request without keys, whose sender must know the shard's range. */
    public static @Nullable Refusal checkEpoch(RequestHeader request, ShardMeta meta, RedirectHints records) {
        return Math.max(1, request.rangeEpoch) == meta.rangeEpoch()
                ? null
                : records.withRecord(
                        Refusal.of(
                                ErrorCode.STALE_EPOCH,
                                "The request has range epoch " + request.rangeEpoch + ", and this replica of shard "
                                        + meta.shard() + " has " + meta.rangeEpoch()),
                        request);
    }
}
