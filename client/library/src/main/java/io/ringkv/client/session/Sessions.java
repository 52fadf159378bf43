package io.ringkv.client.session;

import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.ShardId;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The sessions of one client, by shard.
 *
 * <p>Each shard sees a different client id, derived from the client's. When a shard is split, both parts inherit its
 * sessions, and the part with a new shard id must not confuse the client's new session, whose sequence numbers restart,
 * with the inherited one.
 *
 * @param <W> the type of the writes that wait for a sequence number
 */
public final class Sessions<W> {

    /** Odd, so that different shards give different client ids; its bits are spread, so that ids do not look alike. */
    private static final long SPREAD = 0x9E3779B97F4A7C15L;

    private final ClientId client;

    /** By shard number, which is negated for the sessions of claimed transactions. */
    private final Map<Integer, ShardSession<W>> byShard = new TreeMap<>();

    /** No sessions yet. */
    public Sessions(ClientId client) {
        this.client = client;
    }

    /**
     * The session on a shard, which is not open at first. Transactions that have claimed their keys commit in a second
     * session, because the writes that wait for them may have filled the window of the first.
     */
    public ShardSession<W> of(ShardId shard, int incarnation, boolean claimed) {
        int number = claimed ? -shard.value() : shard.value();
        ShardSession<W> session = byShard.get(number);
        if (session == null) {
            session =
                    new ShardSession<>(shard, new ClientId(client.high(), client.low() ^ number * SPREAD), incarnation);
            byShard.put(number, session);
        }
        session.seen(incarnation);
        return session;
    }

    /** All sessions. */
    public Collection<ShardSession<W>> values() {
        return Collections.unmodifiableCollection(byShard.values());
    }
}
