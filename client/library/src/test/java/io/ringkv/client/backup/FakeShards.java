package io.ringkv.client.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Ring;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;

/** A model of the shards' side of a cut, over data that does not change. Thread-safe. */
public final class FakeShards implements Shards {
    static final long SHARD_TIME_MILLIS = 50_000;
    private static final int PAGE_ENTRIES = 7;

    static final class Shard {
        long revision = 1000;
        long hold;
        boolean paused;

        /** One transaction finishes with each report on the hold. */
        int prepared;

        final Set<Long> pins = ConcurrentHashMap.newKeySet();
    }

    public final List<Entry> entries = new ArrayList<>();
    final List<Shard> shards = new ArrayList<>();
    final List<RetainOp> retains = new CopyOnWriteArrayList<>();

    /** The revisions of all shards, whenever all were paused without a prepared transaction. */
    final Set<List<Long>> instants = new HashSet<>();

    /** Called with the shard's number. The operation is applied when the result completes. */
    volatile BiFunction<Integer, OperationType, CompletableFuture<?>> before = (shard, type) -> now();

    volatile long shardTimeMillis = SHARD_TIME_MILLIS;
    private AccessRules users = AccessRules.getDefaultInstance();

    volatile ShardMap published;
    volatile ShardMap actual;

    public FakeShards(int count) {
        for (int i = 0; i < count; i++) {
            shards.add(new Shard());
        }
        actual = mapOf(count);
        published = actual;
    }

    static CompletableFuture<?> now() {
        return CompletableFuture.completedFuture(true);
    }

    public static ShardMap mapOf(int count) {
        List<ShardRecord> records = Ring.equalArcs(count).arcs().stream()
                .map(arc -> new ShardRecord(
                        arc.shard(),
                        new GroupId(new UUID(1, arc.shard().value())),
                        1,
                        arc.range(),
                        1,
                        1,
                        List.of(new ReplicaRecord(new ServerId(1), ReplicaRole.VOTER)),
                        null))
                .toList();
        return new ShardMap(new ClusterId(new UUID(7, 7)), 1, 1, records, List.of(), List.of(), FeatureLevel.HIGHEST);
    }

    public static Entry.Builder entry(String key, String value) {
        return Entry.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .setCreateRevision(3)
                .setModRevision(8)
                .setVersion(2);
    }

    synchronized void endHold(int shard) {
        shards.get(shard - 1).hold = 0;
        shards.get(shard - 1).paused = false;
    }

    @Override
    public synchronized AccessRules users(Duration timeout) {
        return users;
    }

    @Override
    public synchronized void installUsers(AccessRules rules, Duration timeout) {
        users = rules;
    }

    @Override
    public ShardMap map() {
        return published;
    }

    @Override
    public CompletableFuture<Reply> call(ShardId shard, OperationType type, MessageLite body, Duration timeout) {
        return before.apply(shard.value(), type).thenApply(arrived -> apply(shard, type, body));
    }

    private synchronized Reply apply(ShardId id, OperationType type, MessageLite body) {
        TokenRange range = Objects.requireNonNull(actual.shard(id)).range();
        if (body instanceof ScanAtOp scan) {
            return scan(range, scan);
        } else if (type == OperationType.OPERATION_TYPE_KEYSPACE_READ) {
            return Reply.getDefaultInstance();
        }
        Shard shard = shards.get(id.value() - 1);
        if (body instanceof RetainOp retain) {
            shard.pins.remove(retain.getUnpin());
            retains.add(retain);
            return Reply.getDefaultInstance();
        }
        HoldOp hold = (HoldOp) body;
        if (hold.getName() == 0) {
            require(shard.hold == 0, ErrorCode.LOCKED);
            shard.hold = ++shard.revision;
            return reply(shard.hold, shard.prepared);
        }
        require(hold.getName() == shard.hold, ErrorCode.HOLD_ENDED);
        if (type == OperationType.OPERATION_TYPE_HOLD) {
            return reply(shard.hold, --shard.prepared);
        }
        if (type == OperationType.OPERATION_TYPE_RELEASE) {
            endHold(id.value());
            return Reply.getDefaultInstance();
        }
        require(shard.prepared == 0, ErrorCode.INTERNAL);
        require(range.equals(ShardMapMessages.fromMessage(hold.getRange())), ErrorCode.RANGE_CHANGED);
        shard.paused = true;
        shard.pins.add(shard.revision);
        if (shards.stream().allMatch(each -> each.paused)) {
            instants.add(shards.stream().map(each -> each.revision).toList());
        }
        return reply(shard.revision, shardTimeMillis);
    }

    private Reply scan(TokenRange owned, ScanAtOp scan) {
        TokenRange range = ShardMapMessages.fromMessage(scan.getRange());
        require(owned.contains(range), ErrorCode.RANGE_CHANGED);
        require(shards.stream().anyMatch(shard -> shard.pins.contains(scan.getRevision())), ErrorCode.HISTORY_GONE);
        Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
        List<Entry> rest = entries.stream()
                .filter(entry -> range.contains(KeyHash.token(entry.getKey().toByteArray())))
                .filter(entry -> order.compare(entry.getKey(), scan.getScan().getStart()) >= 0)
                .sorted(Comparator.comparing(Entry::getKey, order))
                .toList();
        ScanResult.Builder page =
                ScanResult.newBuilder().addAllEntries(rest.subList(0, Math.min(PAGE_ENTRIES, rest.size())));
        if (rest.size() > PAGE_ENTRIES) {
            page.setMore(true).setNextStart(rest.get(PAGE_ENTRIES).getKey());
        }
        return Reply.newBuilder().setBody(page.build().toByteString()).build();
    }

    private static Reply reply(long revision, long number) {
        return Reply.newBuilder().setRevision(revision).setNumber(number).build();
    }

    private static void require(boolean condition, ErrorCode otherwise) {
        if (!condition) {
            throw RingKvException.builder(otherwise).build();
        }
    }

    @Override
    public KeyspaceCalls keyspace(String name, Duration timeout) {
        throw new AssertionError("These shards have no keyspaces.");
    }
}
