package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.RequestHeader;
import org.jspecify.annotations.Nullable;

/** Adds the current shard record to a rejection, so that a redirect takes one hop. Thread-safe. */
public final class RedirectHints {
    private final ShardMapSource source;

    public RedirectHints(ShardMapSource source) {
        this.source = source;
    }

    /**
     * For a request that came to a server without such a replica. It carries no replica epoch, so the record is given
     * whenever there is one.
     */
    public Refusal withRecord(Refusal refusal, RequestHeader request) {
        ShardRecord known = find(request);
        return known == null ? refusal : refusal.withRecord(ShardMapMessages.toMessage(known));
    }

    /**
     * Whether the shard map shows that the request's incarnation has been superseded. A replica of the old incarnation
     * may have restarted without knowing that, and may even have formed a majority with other old replicas.
     */
    public boolean isSuperseded(RequestHeader request) {
        ShardRecord known = find(request);
        return known != null && known.incarnation() > request.incarnation;
    }

    /** For a request that came to a replica that does not lead: only what the sender cannot have known. */
    public Refusal withRecordIfNewer(Refusal refusal, RequestHeader request) {
        if (refusal.code().family() != ErrorFamily.NOT_LEADER) {
            return refusal;
        }
        ShardRecord known = find(request);
        if (known == null || (known.incarnation() <= request.incarnation && known.rangeEpoch() <= request.rangeEpoch)) {
            return refusal;
        }
        return refusal.withRecord(ShardMapMessages.toMessage(known));
    }

    /** For a key that another shard has. */
    Refusal withOwner(Refusal refusal, Token token) {
        ShardMap map = source.shardMap();
        ShardRecord owner = map == null ? null : map.shardFor(token);
        return owner == null ? refusal : refusal.withRecord(ShardMapMessages.toMessage(owner));
    }

    /** The record of the request's shard in this server's map; null if there is none. */
    public @Nullable ShardRecord find(RequestHeader request) {
        ShardMap map = source.shardMap();
        return map == null || request.shard < 1 ? null : map.shard(new ShardId(request.shard));
    }

    /** Whether this server's map has the shard. */
    public boolean knows(int shard) {
        ShardMap map = source.shardMap();
        return map != null && shard >= 1 && map.shard(new ShardId(shard)) != null;
    }

    /** This server's shard map; null until the first one arrives. */
    public @Nullable ShardMap shardMap() {
        return source.shardMap();
    }
}
