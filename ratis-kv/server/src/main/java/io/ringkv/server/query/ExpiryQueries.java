package io.ringkv.server.query;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.LeasesResult;
import io.ringkv.server.engine.ShardView;
import io.ringkv.server.log.Protobuf;
import io.ringkv.server.proto.LeaseRecord;
import io.ringkv.server.shard.InternalKey;
import io.ringkv.server.shard.expiry.ExpiryIndex;
import io.ringkv.server.shard.expiry.ExpiryOperations;
import io.ringkv.server.shard.split.SplitOperations;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Answers LEASES, and finds the keys that a leader should expire. */
public final class ExpiryQueries {
    /** The number of keys in one EXPIRE_KEYS. */
    public static final int KEYS_MAX = 256;

    /** Bounds the entries that are skipped because they belong to the child of a split. */
    private static final int STEPS_MAX = 100_000;

    private static final byte[] NO_KEY = {};
    private static final byte[] AFTER_ALL_KEYS = {(byte) 0xff};

    private ExpiryQueries() {}

    /**
     * The start of the index by deadline.
     *
     * @param due internal keys whose deadline has passed
     * @param nextDeadline the deadline after those; {@link Long#MAX_VALUE} if there is none
     */
    public record Deadlines(List<ByteString> due, long nextDeadline) {}

    public static Deadlines deadlines(ShardView view, long now) {
        List<ByteString> due = new ArrayList<>();
        StoreCursor cursor = view.cursor(ExpiryIndex.byDeadline(0, NO_KEY));
        for (int step = 0; step < STEPS_MAX && cursor.next(); step++) {
            long deadline = ExpiryIndex.deadlineOf(cursor.key());
            if (deadline >= now || due.size() == KEYS_MAX) {
                return new Deadlines(due, deadline);
            }
            addIfOwned(due, view, cursor.key());
        }
        return new Deadlines(due, Long.MAX_VALUE);
    }

    /** Up to 1000 of the leases that keys are attached to, in order, after the given one or from the first. */
    public static List<ByteString> attachedLeases(ShardView view, ByteString after) {
        List<ByteString> leases = new ArrayList<>();
        ByteString last = after;
        while (leases.size() < Limits.MAX_GET_KEYS) {
            StoreCursor cursor = view.cursor(ExpiryIndex.byLease(last, last.isEmpty() ? NO_KEY : AFTER_ALL_KEYS));
            last = cursor.next() ? ExpiryIndex.leaseOf(cursor.key()) : ByteString.EMPTY;
            if (last.isEmpty()) {
                break;
            }
            leases.add(last);
        }
        return leases;
    }

    /** The first internal keys that are attached to these leases. */
    public static List<ByteString> keysOf(ShardView view, List<ByteString> leases) {
        List<ByteString> keys = new ArrayList<>();
        for (int i = 0; i < leases.size() && keys.size() < KEYS_MAX; i++) {
            StoreCursor cursor = view.cursor(ExpiryIndex.byLease(leases.get(i), NO_KEY));
            while (keys.size() < KEYS_MAX
                    && cursor.next()
                    && ExpiryIndex.leaseOf(cursor.key()).equals(leases.get(i))) {
                addIfOwned(keys, view, cursor.key());
            }
        }
        return keys;
    }

    /** Looks up or lists leases. Only the shard that owns a lease may report it as absent. */
    public static QueryResult leases(ShardView view, LeasesOp operation, long now, Predicate<ByteString> isListed) {
        if (operation.hasRange() && !view.meta().range().contains(ShardMapMessages.fromMessage(operation.getRange()))) {
            return HistoryQueries.rangeChanged(view);
        }
        LeasesResult.Builder page = LeasesResult.newBuilder();
        for (ByteString id : operation.getLeasesList()) {
            if (!view.meta().range().contains(TxnMessages.tokenOf(id))) {
                return HistoryQueries.rangeChanged(view);
            }
            add(page, view, id, view.record(ExpiryOperations.keyOf(id)), now);
        }
        if (operation.getLeasesCount() == 0) {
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

    private static void addIfOwned(List<ByteString> keys, ShardView view, byte[] entry) {
        if (view.meta().range().contains(Objects.requireNonNull(SplitOperations.tokenOf(entry)))) {
            keys.add(ExpiryIndex.targetOf(entry));
        }
    }
}
