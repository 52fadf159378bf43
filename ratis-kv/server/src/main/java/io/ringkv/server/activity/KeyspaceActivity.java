package io.ringkv.server.activity;

import com.google.common.hash.Hashing;
import io.ringkv.common.collect.PersistentMap;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.support.collect.RecentKeys;
import io.ringkv.support.health.KeyspaceRanking;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * What has lately changed among the keyspaces of one replica. It compares the states that it is shown, so applying the
 * log pays nothing for it, and an idle keyspace is not visited. Thread-safe.
 */
public final class KeyspaceActivity {
    /** A reader that lags by more changes gets the whole list. */
    private static final int CHANGES_MAX = 8_192;

    /** A rate covers one or two of these. */
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final PersistentMap<Token, KeyspaceRecord> NONE =
            new PersistentMap<>(Comparator.comparingLong(Token::bits));

    private record State(PersistentMap<Token, KeyspaceRecord> keyspaces, long nanos) {}

    private final NanoClock clock;
    private final RecentKeys<Token> changed;
    private PersistentMap<Token, KeyspaceRecord> noted = NONE;

    private final Object reporting = new Object();
    private State older;
    private State newer;
    private PersistentMap<Token, KeyspaceRecord> reported = NONE;
    private List<Object> reportedFor = List.of();
    private ReplicaReport report = ReplicaReport.getDefaultInstance();

    public KeyspaceActivity(NanoClock clock) {
        this.clock = clock;
        // The positions of another replica or process must not be valid here.
        this.changed = new RecentKeys<>(
                CHANGES_MAX, (Hashing.murmur3_128().hashLong(clock.nanos()).asLong() >>> 2) + CHANGES_MAX + 1);
        this.older = new State(NONE, clock.nanos());
        this.newer = older;
    }

    /** Answers a list with {@code since}; see keyspace.proto. */
    public synchronized KeyspacePage.Builder revisions(
            PersistentMap<Token, KeyspaceRecord> keyspaces, TokenRange range, long since) {
        keyspaces.changesSince(noted, (token, before, after) -> {
            if (before == null
                    || after == null
                    || before.getRevision() != after.getRevision()
                    || before.getState() != after.getState()) {
                changed.add(token);
            }
        });
        noted = keyspaces;
        Set<Token> tokens = changed.since(since);
        KeyspacePage.Builder page =
                KeyspacePage.newBuilder().setThrough(changed.position()).setOnlyChanged(tokens != null);
        for (Token token : tokens != null ? tokens : keyspaces.keySet()) {
            KeyspaceRecord each = keyspaces.get(token);
            if (each != null
                    && range.contains(token)
                    && (tokens != null || each.getState() == KeyspaceRecord.State.OPEN)) {
                page.addKeyspacesBuilder()
                        .setName(each.getName())
                        .setState(each.getState())
                        .setRevision(each.getRevision());
            }
        }
        return page;
    }

    /**
     * Returns the fields of a report that describe the keyspaces, with the number of their keys.
     *
     * @param hot a token whose keyspace is listed in any case, because it may have most of the shard's requests
     */
    @SuppressWarnings("ReferenceEquality") // an unchanged state is the same instance
    public ReplicaReport report(PersistentMap<Token, KeyspaceRecord> keyspaces, ShardMeta meta, Token hot) {
        synchronized (reporting) {
            long now = clock.nanos();
            PersistentMap<Token, KeyspaceRecord> start = older.keyspaces;
            if (now - newer.nanos >= WINDOW_NANOS) {
                older = newer;
                newer = new State(keyspaces, now);
            }
            List<Object> wanted = List.of(meta.range(), meta.level(), hot);
            if (keyspaces != reported || start != older.keyspaces || !wanted.equals(reportedFor)) {
                report = describe(keyspaces, meta, hot, now);
                reported = keyspaces;
                reportedFor = wanted;
            }
            return report;
        }
    }

    private ReplicaReport describe(
            PersistentMap<Token, KeyspaceRecord> keyspaces, ShardMeta meta, Token hot, long now) {
        Map<Token, KeyspaceRecord> rated = new HashMap<>();
        double minutes = (double) Math.max(WINDOW_NANOS, now - older.nanos) / TimeUnit.MINUTES.toNanos(1);
        keyspaces.changesSince(older.keyspaces, (token, before, after) -> {
            if (before != null
                    && after != null
                    && before.getId() == after.getId()
                    && before.getRecoveries() == after.getRecoveries()
                    && before.getRevision() < after.getRevision()) {
                rated.put(
                        token,
                        after.toBuilder()
                                .setWritesPerMinute(Math.round((after.getRevision() - before.getRevision()) / minutes))
                                .build());
            }
        });
        List<KeyspaceRecord> own = new ArrayList<>();
        keyspaces.forEach((token, each) -> {
            if (meta.range().contains(token) && each.getState() != KeyspaceRecord.State.DELETED) {
                own.add(rated.getOrDefault(token, each));
            }
        });
        List<KeyspaceRecord> listed = new ArrayList<>(KeyspaceRanking.notable(own, KeyspaceRanking.LISTED_MAX));
        KeyspaceRecord hottest =
                rated.getOrDefault(hot, keyspaces.getOrDefault(hot, KeyspaceRecord.getDefaultInstance()));
        if (meta.range().contains(hot)
                && hottest.getState() == KeyspaceRecord.State.OPEN
                && !listed.contains(hottest)) {
            listed.add(hottest);
            listed.sort(Comparator.comparing(KeyspaceRecord::getName));
        }
        return ReplicaReport.newBuilder()
                .addAllKeyspaces(listed.stream().map(ShardSummary::listed).toList())
                .setUnlistedKeyspaces(own.size() - listed.size())
                .setUnlistedOverheadBytes(overheadOf(own) - overheadOf(listed))
                .setKeys(keyspaces.values().stream()
                        .mapToLong(KeyspaceRecord::getKeys)
                        .sum())
                .build();
    }

    private static long overheadOf(List<KeyspaceRecord> keyspaces) {
        return keyspaces.stream()
                .mapToLong(each -> each.getStoredBytes() - each.getDataBytes())
                .sum();
    }
}
