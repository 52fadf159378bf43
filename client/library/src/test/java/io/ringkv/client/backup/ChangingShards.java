package io.ringkv.client.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.CutResult;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.Timelines;
import io.ringkv.rpc.Timelines.Timeline;
import io.ringkv.rpc.TxnOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A seeded model of shards and one keyspace that change, split, and keep only the history that is pinned. Pages are
 * tiny. Used by one thread.
 */
public final class ChangingShards implements Shards, ShardCalls {
    public static final String KEYSPACE = "pods";
    public static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int KEYS = 24;
    private static final int PAGE = 3;

    private static final class Log {
        final List<Entry> changes = new ArrayList<>();
        final TreeSet<Long> pins = new TreeSet<>();
        long revision = 1;
        long floor;

        /** Those of the pins that keep no earlier state. */
        final Set<Long> feedPins = new HashSet<>();

        final List<Timeline> timelines = new ArrayList<>();

        Log copy(Predicate<Entry> isKept) {
            Log copy = new Log();
            changes.stream().filter(isKept).forEach(copy.changes::add);
            copy.pins.addAll(pins);
            copy.feedPins.addAll(feedPins);
            copy.timelines.addAll(timelines);
            copy.revision = revision;
            copy.floor = floor;
            return copy;
        }

        SortedMap<ByteString, Entry> at(long wanted) {
            TreeMap<ByteString, Entry> state = new TreeMap<>(KeyspaceMessages.KEY_ORDER);
            changes.stream()
                    .filter(change -> change.getModRevision() <= wanted)
                    .forEach(change -> state.put(change.getKey(), change));
            state.values().removeIf(entry -> entry.getVersion() == 0);
            return state;
        }

        /** Up to three revisions, and three changes, so that a page may end inside a revision. */
        KeyspacePage.Builder after(long after, int skip) {
            require(after >= floor, ErrorCode.HISTORY_GONE);
            KeyspacePage.Builder page =
                    KeyspacePage.newBuilder().setRevision(revision).setThrough(after);
            while (page.getThrough() < Math.min(revision, after + (skip > 0 ? 1 : PAGE))) {
                List<Entry> next = changes.stream()
                        .filter(change -> change.getModRevision() == page.getThrough() + 1)
                        .toList();
                for (int i = skip; i < next.size(); i++) {
                    if (page.getChangesCount() == PAGE) {
                        return page.setSkip(i);
                    }
                    page.addChangesBuilder()
                            .setEntry(next.get(i))
                            .setFormer(at(page.getThrough())
                                    .getOrDefault(next.get(i).getKey(), Entry.getDefaultInstance()));
                }
                page.setThrough(page.getThrough() + 1);
            }
            return page;
        }

        ScanResult scan(long wanted, ByteString start) {
            require(wanted >= floor, ErrorCode.HISTORY_GONE);
            List<Entry> rest = List.copyOf(at(wanted).tailMap(start).values());
            return ScanResult.newBuilder()
                    .addAllEntries(rest.subList(0, Math.min(PAGE, rest.size())))
                    .setMore(rest.size() > PAGE)
                    .setNextStart(rest.size() > PAGE ? rest.get(PAGE).getKey() : ByteString.EMPTY)
                    .build();
        }
    }

    /** Whether some reads fail. */
    public boolean isFlaky;

    /** False lets a writer produce points without a position, as the archives of release 0.5 have them. */
    public boolean hasTimelines = true;

    /** How many leases a read of them returns. */
    public int leaseCount = 1;

    /** What a CUT says that the wall clock reads. */
    public long wallTimeMillis;

    /** Runs before each read of the keyspace's content. */
    public Runnable beforeKeyspaceRead = () -> {};

    private final Random random;
    private long lastTimeline;
    private ShardMap map = FakeShards.mapOf(1);
    private List<Log> logs = List.of(new Log());
    private Log keyspace = new Log();
    private final KeyspaceRecord.Builder description =
            KeyspaceRecord.newBuilder().setName(KEYSPACE).setId(1);
    private AccessRules users = AccessRules.getDefaultInstance();
    private long shardTimeMillis;

    public ChangingShards(Random random) {
        this.random = random;
        elect();
        IntStream.range(0, KEYS).forEach(i -> write());
    }

    public void advanceShardTime(Duration duration) {
        shardTimeMillis += duration.toMillis();
    }

    /** Gives every shard a new leader. */
    public void elect() {
        logs.forEach(log -> log.timelines.add(Timeline.newBuilder()
                .setId(++lastTimeline)
                .setAfterRevision(log.revision)
                .build()));
    }

    /** Takes a cold copy, and returns what takes the cluster back to it. */
    public Runnable coldCopy() {
        List<Log> copies = logs.stream().map(log -> log.copy(change -> true)).toList();
        Log keyspaceCopy = keyspace.copy(change -> true);
        KeyspaceRecord descriptionCopy = description.build();
        ShardMap mapCopy = map;
        return () -> {
            logs = copies.stream().map(log -> log.copy(change -> true)).toList();
            keyspace = keyspaceCopy.copy(change -> true);
            description.clear().mergeFrom(descriptionCopy);
            map = mapCopy;
            elect();
        };
    }

    /** Changes a few keys in one revision of each shard, or of the keyspace. */
    public void write() {
        boolean isNative = random.nextInt(3) > 0;
        shardTimeMillis++;
        (isNative ? logs : List.of(keyspace)).forEach(log -> log.revision++);
        random.ints(3, 0, KEYS).distinct().forEach(number -> {
            ByteString key = ByteString.copyFromUtf8("key" + number);
            Log log = isNative ? logAt(KeyHash.token(key.toByteArray())) : keyspace;
            Entry.Builder entry = Entry.newBuilder().setKey(key).setModRevision(log.revision);
            int kind = random.nextInt(5);
            if (kind > 0) {
                entry.setVersion(1)
                        .setValue(ByteString.copyFromUtf8("v" + shardTimeMillis))
                        .setExpiresAt(kind == 1 && isNative ? shardTimeMillis + 100_000 : 0)
                        .setLease(kind == 2 ? lease().getLease() : ByteString.EMPTY);
            }
            log.changes.add(entry.build());
        });
    }

    private Log logAt(Token token) {
        return logs.get(Objects.requireNonNull(map.shardFor(token)).id().value() - 1);
    }

    private Entry lease() {
        return KeyspaceMessages.leaseEntry(KeyspaceMessages.leaseBytes(description.getId()), 60, 5);
    }

    /** Halves every shard. */
    public void split() {
        ShardMap halves = FakeShards.mapOf(Math.min(4, 2 * logs.size()));
        logs = halves.shards().stream()
                .map(half -> logAt(half.range().endInclusive()).copy(KeySource.of(half.range())::owns))
                .toList();
        map = halves;
        elect();
    }

    public void loseHistory() {
        logs.get(random.nextInt(logs.size())).pins.clear();
        trim();
    }

    public void recreateKeyspace() {
        replaceKeyspace(keyspace.revision);
    }

    /** With a lower revision than the present one, as when a mirror copies another source. */
    public void replaceKeyspace(long revision) {
        keyspace = new Log();
        keyspace.revision = revision + 1;
        description.setId(description.getId() + 1).clearPins();
    }

    /**
     * Drops the keyspace's pins, as a forced promotion or the end of a fence does, and leaves the mark of that step.
     */
    public void failOver(KeyspaceRecord mark) {
        description.mergeFrom(mark).clearPins();
    }

    private void trim() {
        logs.forEach(log -> log.floor = log.pins.isEmpty() ? log.revision : log.pins.first());
        keyspace.floor = description.getPinsList().stream()
                .filter(pin -> logs.get(0).pins.contains(pin.getShardRevision()))
                .mapToLong(KeyspaceRecord.Pin::getRevision)
                .min()
                .orElse(keyspace.revision);
    }

    public int pins() {
        return logs.stream().mapToInt(log -> log.pins.size()).max().orElseThrow();
    }

    public long shardTimeMillis() {
        return shardTimeMillis;
    }

    public long keyspaceRevision() {
        return keyspace.revision;
    }

    public List<Entry> nativeEntries() {
        return logs.stream()
                .flatMap(log -> log.at(log.revision).values().stream())
                .sorted(Changes.KEY_ORDER)
                .toList();
    }

    public List<Entry> keyspaceEntries() {
        return Stream.concat(Stream.of(lease()), keyspace.at(keyspace.revision).values().stream())
                .toList();
    }

    public PinnedState pin() {
        return PinnedState.take(this, TIMEOUT, () -> Cut.take(this, TIMEOUT));
    }

    @Override
    public CompletableFuture<Reply> call(ShardId shard, OperationType type, MessageLite body, Duration timeout) {
        return CompletableFuture.supplyAsync(
                () -> withTimelines(answer(shard, type, body), shard, type), Runnable::run);
    }

    private Reply withTimelines(Reply.Builder reply, ShardId shard, OperationType type) {
        Log log = logs.get(shard.value() - 1);
        Timelines timelines = Timelines.newBuilder()
                .setRange(ShardMapMessages.toMessage(
                        Objects.requireNonNull(map.shard(shard)).range()))
                .setRevision(log.revision)
                .addAllTimelines(log.timelines)
                .build();
        if (!hasTimelines) {
            return reply.build();
        } else if (type == OperationType.OPERATION_TYPE_CUT) {
            reply.setBody(CutResult.newBuilder()
                    .setTimelines(timelines)
                    .setWallTimeMillis(wallTimeMillis)
                    .build()
                    .toByteString());
        }
        return reply.setTimelines(timelines).build();
    }

    @Override
    public CompletableFuture<Reply> call(OperationRequest request) {
        KeyspaceReadOp read = KeyspaceCalls.body(
                KeyspaceReadOp.parser(),
                Reply.newBuilder().setBody(request.body()).build());
        return call(new ShardId(1), request.type(), read, TIMEOUT);
    }

    @Override
    public CompletableFuture<Reply> call(Reservation reservation, TxnOp operation, Duration timeout) {
        throw new UnsupportedOperationException();
    }

    private Reply.Builder answer(ShardId shard, OperationType type, MessageLite body) {
        require(shard.value() <= logs.size(), ErrorCode.NO_LEADER);
        Log log = logs.get(shard.value() - 1);
        Reply.Builder reply = Reply.newBuilder();
        if (body instanceof KeyspaceReadOp read) {
            return shard.value() == 1 ? reply.setBody(readKeyspace(read).build().toByteString()) : reply;
        } else if (body instanceof ScanAtOp scan) {
            admit(shard, ShardMapMessages.fromMessage(scan.getRange()));
            long revision = scan.getOrLater() ? log.revision : scan.getRevision();
            require(scan.getOrLater() || !log.feedPins.contains(revision), ErrorCode.HISTORY_GONE);
            return reply.setRevision(revision)
                    .setBody(log.scan(revision, scan.getScan().getStart()).toByteString());
        } else if (body instanceof ChangesOp read) {
            admit(shard, ShardMapMessages.fromMessage(read.getRange()));
            require(read.getFeed() || log.feedPins.isEmpty(), ErrorCode.HISTORY_GONE);
            KeyspacePage.Builder page = log.after(read.getAfterRevision(), read.getSkip());
            ChangesResult.Builder result =
                    ChangesResult.newBuilder().setSkip(page.getSkip()).setMore(page.getThrough() < log.revision);
            page.getChangesList()
                    .forEach(change -> result.addChangesBuilder()
                            .setEntry(change.getEntry())
                            .setPrevious(change.getFormer()));
            return reply.setRevision(page.getThrough()).setBody(result.build().toByteString());
        } else if (body instanceof RetainOp retain) {
            if (retain.getFeed() == log.feedPins.contains(retain.getUnpin()) && log.pins.remove(retain.getUnpin())) {
                trim();
            }
        } else if (type == OperationType.OPERATION_TYPE_CUT) {
            log.pins.add(++log.revision);
            if (((HoldOp) body).getFeed()) {
                log.feedPins.add(log.revision);
            }
            if (shard.value() == 1) {
                description.addPinsBuilder().setShardRevision(log.revision).setRevision(keyspace.revision);
            }
            reply.setNumber(shardTimeMillis);
        }
        return reply.setRevision(log.revision);
    }

    private KeyspacePage.Builder readKeyspace(KeyspaceReadOp read) {
        if (read.hasList()) {
            return KeyspacePage.newBuilder()
                    .addKeyspaces(description
                            .clone()
                            .setState(KeyspaceRecord.State.OPEN)
                            .setRevision(keyspace.revision)
                            .setLeases(leaseCount));
        }
        beforeKeyspaceRead.run();
        require(read.getId() == description.getId(), ErrorCode.KEYSPACE_NOT_FOUND);
        if (read.hasLeases()) {
            return KeyspacePage.newBuilder().addAllEntries(Collections.nCopies(leaseCount, lease()));
        } else if (read.hasChanges()) {
            return keyspace.after(read.getRevision(), read.getChanges().getSkip());
        }
        ScanResult page =
                keyspace.scan(read.getRevision(), read.getRange().getSpan().getStart());
        return KeyspacePage.newBuilder().addAllEntries(page.getEntriesList()).setNext(page.getNextStart());
    }

    private void admit(ShardId shard, TokenRange range) {
        require(!isFlaky || random.nextInt(10) > 0, ErrorCode.NO_LEADER);
        // After a return to a copy from before a split, the half that was asked is gone.
        require(
                map.shards().stream()
                        .allMatch(other ->
                                other.id().equals(shard) || !other.range().contains(range)),
                ErrorCode.NO_LEADER);
        require(Objects.requireNonNull(map.shard(shard)).range().contains(range), ErrorCode.RANGE_CHANGED);
    }

    private static void require(boolean condition, ErrorCode otherwise) {
        if (!condition) {
            throw RingKvException.builder(otherwise).build();
        }
    }

    @Override
    public ShardMap map() {
        return map;
    }

    @Override
    public KeyspaceCalls keyspace(String name, Duration timeout) {
        return new KeyspaceCalls(this, name, timeout);
    }

    @Override
    public AccessRules users(Duration timeout) {
        return users;
    }

    @Override
    public void installUsers(AccessRules rules, Duration timeout) {
        users = rules;
    }

    @Override
    public CompletableFuture<Reservation> reserve(ShardId shard, Duration timeout) {
        throw new UnsupportedOperationException();
    }
}
