package io.ringkv.store.query;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.LeasesResult;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.RecentLeases;
import io.ringkv.shard.expiry.ExpiryOperations;
import io.ringkv.shard.split.SplitOperations;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.LeaseRecord;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Answers LEASES, and finds the keys that a leader should expire. */
public final class ExpiryQueries {
    /** The keys of one query are more than the clients of a shard can write while they are deleted. */
    private static final int KEYS_MAX = 65_536;

    private static final int KEY_BYTES_MAX = 8 << 20;

    /** Bounds the entries that are skipped because they belong to the child of a split. */
    private static final int STEPS_MAX = 200_000;

    private static final byte[] NO_KEY = {};

    private ExpiryQueries() {}

    /**
     * The start of the index by deadline.
     *
     * @param due internal keys whose deadline has passed
     * @param firstDeadline the first that has passed; {@link Long#MAX_VALUE} if there is none
     */
    public record Deadlines(List<ByteString> due, long firstDeadline) {}

    /**
     * Finds the keys and leases that are due.
     *
     * @param from no deadline is earlier. Starting there skips the remains of deleted entries in the store
     */
    public static Deadlines deadlines(ShardView view, long from, long now) {
        FoundKeys due = new FoundKeys(view);
        long first = Long.MAX_VALUE;
        StoreCursor cursor = view.cursor(ExpiryIndex.byDeadline(from, NO_KEY), ExpiryIndex.byDeadline(now, NO_KEY));
        for (int step = 0; step < STEPS_MAX && due.hasRoom() && cursor.next(); step++) {
            long deadline = ExpiryIndex.deadlineOf(cursor.key());
            first = Math.min(first, deadline);

            due.addIfOwned(cursor.key());
        }
        return new Deadlines(due.keys, first);
    }

    /** The first deadline in shard time from this one on; {@link Long#MAX_VALUE} if there is none. */
    public static long nextDeadline(ShardView view, long from) {
        return nextDeadline(view, from, ExpiryTime.ofWallClock(0));
    }

    /** The same among the deadlines before {@code until}, of either kind. */
    public static long nextDeadline(ShardView view, long from, long until) {
        StoreCursor cursor = view.cursor(ExpiryIndex.byDeadline(from, NO_KEY), ExpiryIndex.byDeadline(until, NO_KEY));
        return cursor.next() ? ExpiryIndex.deadlineOf(cursor.key()) : Long.MAX_VALUE;
    }

    /** Up to 1000 entries of the index by lease, after the given entry or, if that is empty, from the first. */
    public static List<byte[]> attachments(ShardView view, byte[] after) {
        List<byte[]> entries = new ArrayList<>();
        StoreCursor cursor = view.cursor(
                after.length == 0
                        ? ExpiryIndex.byLease(ByteString.EMPTY, NO_KEY)
                        : Arrays.copyOf(after, after.length + 1));
        while (entries.size() < Limits.MAX_GET_KEYS
                && cursor.next()
                && !ExpiryIndex.leaseOf(cursor.key()).isEmpty()) {
            entries.add(cursor.key());
        }
        return entries;
    }

    /** The first internal keys of each of the first leases. A lease is listed without keys only if it has none. */
    public static Map<ByteString, List<ByteString>> keysOf(ShardView view, Collection<ByteString> leases) {
        Map<ByteString, List<ByteString>> byLease = new LinkedHashMap<>();
        FoundKeys found = new FoundKeys(view);
        for (Iterator<ByteString> rest = leases.iterator(); rest.hasNext() && found.hasRoom(); ) {
            ByteString lease = rest.next();
            int from = found.keys.size();
            StoreCursor cursor =
                    view.cursor(ExpiryIndex.byLease(lease, NO_KEY), ExpiryIndex.byLease(lease, InternalKey.dataEnd()));
            while (found.hasRoom() && cursor.next()) {
                found.addIfOwned(cursor.key());
            }
            byLease.put(lease, List.copyOf(found.keys.subList(from, found.keys.size())));
        }
        return byLease;
    }

    /**
     * Looks up or lists leases. Only the shard that owns a lease may report it as absent.
     *
     * @param term the term in which this replica leads; 0 if it does not
     */
    public static QueryResult leases(
            ShardView view, LeasesOp operation, long now, long term, Predicate<ByteString> isListed) {
        if (operation.hasRange() && !view.meta().range().contains(ShardMapMessages.fromMessage(operation.getRange()))) {
            return HistoryQueries.rangeChanged(view);
        }
        LeasesResult.Builder page = LeasesResult.newBuilder();
        addEnded(page, view, operation, term);
        for (ByteString id : operation.getLeasesList()) {
            if (!view.meta().range().contains(TxnMessages.tokenOf(id))) {
                return HistoryQueries.rangeChanged(view);
            }
            add(page, view, id, view.record(ExpiryOperations.keyOf(id)), now);
        }
        if (operation.getLeasesCount() == 0 && !operation.hasEndedSince()) {
            StoreCursor cursor =
                    view.cursor(ExpiryOperations.keyOf(operation.getAfter().concat(ByteString.copyFrom(new byte[1]))));
            for (int step = 1;
                    page.getNext().isEmpty() && cursor.next() && cursor.key()[0] == InternalKey.LEASE;
                    step++) {
                ByteString id = ByteString.copyFrom(InternalKey.userKey(cursor.key()));
                add(page, view, id, isListed.test(id) ? cursor.record() : null, now);
                page.setNext(step == Limits.MAX_GET_KEYS ? id : ByteString.EMPTY);
            }
        }
        return QueryResult.of(view.meta().revision(), page);
    }

    /** Lists one page of the keys that have a lease. */
    public static QueryResult attachedKeys(ShardView view, LeasesOp operation, Predicate<byte[]> isListed) {
        if (!view.meta().range().contains(ShardMapMessages.fromMessage(operation.getRange()))) {
            return HistoryQueries.rangeChanged(view);
        }
        LeasesResult.Builder page = LeasesResult.newBuilder();
        StoreCursor cursor = view.cursor(ExpiryIndex.byLease(ByteString.EMPTY, NO_KEY));
        long bytes = 0;
        for (int step = 0;
                step < KEYS_MAX
                        && page.getAttachedCount() < Limits.MAX_GET_KEYS
                        && bytes < Limits.MAX_PAGE_BYTES / 4
                        && cursor.next()
                        && !ExpiryIndex.leaseOf(cursor.key()).isEmpty();
                step++) {
            byte[] key = InternalKey.userKey(ExpiryIndex.targetOf(cursor.key()).toByteArray());
            if (isListed.test(key) && view.meta().range().contains(KeyHash.token(key))) {
                page.addAttachedBuilder().setKey(ByteString.copyFrom(key)).setLease(ExpiryIndex.leaseOf(cursor.key()));
                bytes += key.length;
            }
        }
        return QueryResult.of(view.meta().revision(), page);
    }

    private static void add(
            LeasesResult.Builder page, ShardView view, ByteString id, byte @Nullable [] stored, long now) {
        if (stored != null
                && view.meta().range().contains(TxnMessages.tokenOf(id))
                && !ExpiryOperations.isVoid(id, view.summary().control())) {
            LeaseRecord lease = Protobuf.stored(LeaseRecord.parser(), stored);
            page.addLeasesBuilder()
                    .setId(id)
                    .setTtlMillis(lease.getTtlMillis())
                    .setRemainingMillis(Math.max(0, lease.getDeadlineMillis() - now));
        }
    }

    private static void addEnded(LeasesResult.Builder page, ShardView view, LeasesOp operation, long term) {
        RecentLeases.View ended = view.summary().endedLeases();
        // Each leader has its own list. A split moves leases away and a recovery ends them all, without listing them.
        long epoch = term << 32 | view.meta().rangeEpoch() << 16 | view.meta().incarnation();
        page.getPositionBuilder().setEpoch(epoch).setCount(ended.count());
        List<ByteString> since = term != 0 && operation.getEndedSince().getEpoch() == epoch
                ? ended.since(operation.getEndedSince().getCount())
                : null;
        if (since != null) {
            page.addAllEnded(since).setEndedComplete(true);
        }
    }

    /** The keys that one query returns. */
    private static final class FoundKeys {
        final List<ByteString> keys = new ArrayList<>();
        private final ShardView view;
        private long bytes;

        FoundKeys(ShardView view) {
            this.view = view;
        }

        boolean hasRoom() {
            return keys.size() < KEYS_MAX && bytes < KEY_BYTES_MAX;
        }

        void addIfOwned(byte[] entry) {
            if (view.meta().range().contains(Objects.requireNonNull(SplitOperations.tokenOf(entry)))) {
                keys.add(ExpiryIndex.targetOf(entry));
                bytes += entry.length;
            }
        }
    }
}
