package io.ringkv.lab.workload;

import com.google.common.collect.Comparators;
import io.ringkv.client.AsyncSnapshot;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanCursor;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Snapshot;
import io.ringkv.client.Transaction;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.lab.intercept.Gates;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.keys.UniqueValues;
import io.ringkv.lab.workload.Workload.Operator;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.FreshNames;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.RangeStep;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A workload that scans groups of eight keys and writes depending on the result, beside plain writes, deletions of a
 * prefix and snapshots. Half of the groups have a hash tag. Half of the callers provoke rare orders on groups of their
 * own.
 */
final class RangesWorkload implements Workload {
    private static final RangeStep READ = new RangeStep(RangeStep.SLOTS, RangeStep.NONE, 0);
    private static final int CALLERS_PER_TEAM = 8;
    private static final Duration SPLIT_WAIT = Duration.ofSeconds(3);

    /** Longer than the shortest history and the next trimming. */
    private static final Duration SLOW_READ = Duration.ofSeconds(2);

    private final KeySpace space;
    private final List<String> keys;
    private final FreshNames groups;
    private final int callers;

    /** @param keys names that lie on all shards */
    RangesWorkload(KeySpace space, List<String> keys, int callers) {
        this.space = space;
        this.keys = List.copyOf(keys);
        this.groups = new FreshNames(IntStream.range(0, keys.size())
                .mapToObj(i -> i % 2 == 0 ? "g" + i : "{g" + i + "}")
                .toList());
        this.callers = callers;
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        UniqueValues values = new UniqueValues(number, callers);
        AtomicInteger turn = new AtomicInteger(number);
        return () -> switch (number % CALLERS_PER_TEAM) {
            case 1, 3 -> provoke(values.next(), turn.getAndIncrement());
            case 5 -> new Group("p" + values.next()).splitBeforeCommit();
            case 7 -> new Group("p" + values.next()).splitBetweenRounds();
            default -> groups.watched(anyCall(new Group(groups.any(random)), Long.parseLong(values.next()), random));
        };
    }

    private static WorkloadCall anyCall(Group group, long value, SplittableRandom random) {
        int limit = (random.nextBoolean() ? RangeStep.SLOTS : random.nextInt(1, 4)) * (random.nextBoolean() ? 1 : -1);
        int slot = random.nextInt(RangeStep.SLOTS);
        RangeStep read = new RangeStep(limit, RangeStep.NONE, 0);
        boolean isTagged = group.name.startsWith("{");
        return switch (random.nextInt(16)) {
            case 0, 1, 2 -> group.write(slot, value);
            case 3 -> group.write(slot, 0);
            case 4, 5 -> group.transaction(read);
            case 6, 7 -> group.snapshot(read, access -> new Gates());
            case 8 -> isTagged ? group.page(read) : group.transaction(read);
            case 9 ->
                isTagged && random.nextBoolean()
                        ? group.deleteOnTheShard()
                        : group.transaction(new RangeStep(limit, RangeStep.ALL, 0));
            default -> group.transaction(new RangeStep(limit, slot, value));
        };
    }

    private WorkloadCall provoke(String unique, int turn) {
        Group spread = new Group("p" + unique);
        Group tagged = new Group("{p" + unique + "}");
        return switch (turn % 8) {
            case 0 -> spread.disturbedCommit(RangesWorkload::isCommit, List.of(), spread.write(5, 1));
            case 1 -> tagged.disturbedCommit(RangesWorkload::isCommit, List.of(tagged.write(4, 1)), tagged.write(5, 2));
            case 2 ->
                tagged.disturbedCommit(
                        RangesWorkload::isCommit, List.of(tagged.write(4, 1)), tagged.write(5, 2), tagged.write(4, 0));
            case 3 ->
                spread.disturbedCommit(
                        request -> request.type() == OperationType.OPERATION_TYPE_TXN, List.of(), spread.write(5, 1));
            case 4 ->
                spread.stoppedCommit(
                        RangesWorkload::isCommit,
                        List.of(),
                        access -> access.alongside(spread.withheldCommit(new RangeStep(RangeStep.SLOTS, 5, 1))));
            case 5 -> spread.snapshotBehindTheCoin();
            case 6 ->
                spread.snapshot(
                        READ,
                        access -> new Gates()
                                .before(
                                        spread.asks(ChangesOp::getFromNow, 0),
                                        () -> Stream.of(
                                                        spread.withheldCommit(new RangeStep(0, 5, 1)),
                                                        spread.write(0, 2))
                                                .forEach(access::alongside)));
            default -> spread.slowSnapshot();
        };
    }

    private static boolean isCommit(OperationRequest request) {
        return request.type() == OperationType.OPERATION_TYPE_PREPARE
                || request.type() == OperationType.OPERATION_TYPE_TXN;
    }

    /** Leaves a provoked call its whole timeout after the gates have opened. */
    private static Duration patience(Access access) {
        return Comparators.min(access.timeout().plus(SPLIT_WAIT), Duration.ofMillis(Limits.MAX_REQUEST_TIMEOUT_MILLIS));
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return groups.all().stream()
                .map(name -> new Group(name).transaction(READ))
                .toList();
    }

    /** The calls on one group. The key of a slot is the prefix, its digit, and any suffix. */
    private final class Group {
        private final String name;
        private final Bytes prefix;

        Group(String name) {
            this.name = name;
            this.prefix = space.parts(name);
        }

        private Bytes key(int slot) {
            return space.part(name, Integer.toString(slot));
        }

        private ScanRequest range(RangeStep step, Access access) {
            return ScanRequest.prefix(prefix)
                    .withLimit(Math.abs(step.limit()) % RangeStep.SLOTS)
                    .withReverse(step.limit() < 0)
                    .withTimeout(access.timeout());
        }

        private Map<Integer, Long> slotsOf(List<KeyValue> entries) {
            Map<Integer, Long> slots = new LinkedHashMap<>();
            entries.forEach(entry -> slots.put(
                    entry.key().at(prefix.size()) - '0',
                    Long.parseLong(entry.value().toUtf8())));
            return slots;
        }

        private WorkloadCall call(RangeStep step, java.util.function.Function<Access, List<KeyValue>> action) {
            return new WorkloadCall(
                    step.slot() == RangeStep.NONE ? Function.RANGE_READ : Function.RANGE_WRITE,
                    name,
                    step.toDatum(),
                    access -> Answer.of(RangeStep.output(slotsOf(action.apply(access)))));
        }

        WorkloadCall write(int slot, long value) {
            return write(slot, key(slot), value);
        }

        private WorkloadCall write(int slot, Bytes key, long value) {
            return call(new RangeStep(0, slot, value), access -> {
                if (value == 0) {
                    access.blocking().delete(key, access.write());
                } else {
                    access.blocking().put(key, Bytes.utf8(Long.toString(value)), access.write());
                }
                return List.of();
            });
        }

        /** So few keys of one shard take a single step. */
        WorkloadCall deleteOnTheShard() {
            return call(new RangeStep(0, RangeStep.ALL, 0), access -> {
                access.client().unwrap().blocking().deleteAll(range(READ, access));
                return List.of();
            });
        }

        WorkloadCall page(RangeStep step) {
            return call(step, access -> {
                try (ScanCursor cursor = access.client().scan(range(step, access))) {
                    return Access.await(cursor.nextPage()).entries();
                }
            });
        }

        WorkloadCall transaction(RangeStep step) {
            return call(
                    step,
                    access -> Access.await(access.client()
                            .transact(transaction -> perform(step, transaction, access), access.write())));
        }

        private CompletableFuture<List<KeyValue>> perform(RangeStep step, Transaction transaction, Access access) {
            return (step.limit() == 0
                            ? CompletableFuture.completedFuture(List.<KeyValue>of())
                            : transaction.scan(range(step, access)))
                    .thenApply(found -> {
                        step.writes(slotsOf(found).keySet()).forEach((slot, value) -> {
                            if (value == 0) {
                                transaction.delete(key(slot));
                            } else {
                                transaction.put(key(slot), Bytes.utf8(Long.toString(value)));
                            }
                        });
                        return found;
                    });
        }

        WorkloadCall snapshot(RangeStep step, java.util.function.Function<Access, Gates> gates) {
            return call(step, access -> {
                try (AsyncSnapshot snapshot = Access.await(gates.apply(access)
                        .run(access.client(), client -> client.snapshot(List.of(prefix), patience(access))))) {
                    return snapshot.blocking().scan(range(step, access).withPageEntries(3)).stream()
                            .toList();
                }
            });
        }

        /**
         * A transaction scans the group, and stops in its commit. It uses the client whose session no plain write
         * needs.
         */
        WorkloadCall stoppedCommit(
                Predicate<OperationRequest> stops, List<WorkloadCall> before, Consumer<Access> meanwhile) {
            RangeStep step = new RangeStep(RangeStep.SLOTS, 0, 9);
            return call(step, access -> {
                before.forEach(access::alongside);
                return Access.await(new Gates()
                        .before(stops, () -> meanwhile.accept(access))
                        .run(
                                access.reader(),
                                client -> client.transact(
                                        transaction -> perform(step, transaction, access),
                                        WriteOptions.defaults().withTimeout(patience(access)))));
            });
        }

        /**
         * The read after the writes proves that the stopped transaction comes after them, so it must have seen them.
         */
        WorkloadCall disturbedCommit(
                Predicate<OperationRequest> stops, List<WorkloadCall> before, WorkloadCall... writes) {
            return stoppedCommit(stops, before, access -> {
                Stream.of(writes).forEach(access::alongside);
                access.alongside(snapshot(READ, same -> new Gates()));
            });
        }

        /**
         * An acknowledged insert that stays prepared until the home's leader commits it. Its other writes put the home
         * on the first shard.
         */
        WorkloadCall withheldCommit(RangeStep step) {
            return call(step, access -> {
                Target participant = new Target.Shard(access.shardOf(key(step.slot())));
                RingKvClient client = Gates.delaying(
                        access.reader(),
                        SLOW_READ.toMillis(),
                        request -> request.type() == OperationType.OPERATION_TYPE_COMMIT
                                && request.target().equals(participant));
                return Access.await(client.transact(
                        transaction -> {
                            keys.forEach(each -> transaction.delete(space.key(each + "." + name)));
                            return perform(step, transaction, access);
                        },
                        access.write()));
            });
        }

        WorkloadCall splitBeforeCommit() {
            return stoppedCommit(RangesWorkload::isCommit, List.of(), access -> {
                insertIntoNextChild(access);
                access.alongside(snapshot(READ, same -> new Gates()));
            });
        }

        WorkloadCall splitBetweenRounds() {
            return snapshot(
                    READ,
                    access -> new Gates().before(asks(ChangesOp::getFromNow, 0), () -> {
                        insertIntoNextChild(access);
                        access.alongside(write(0, 2));
                    }));
        }

        /** Waits briefly for a split, and gives a slot a key in the new shard. */
        private void insertIntoNextChild(Access access) {
            ShardMap before = access.blocking().shardMap();
            for (long end = System.nanoTime() + SPLIT_WAIT.toNanos();
                    end - System.nanoTime() > 0;
                    LockSupport.parkNanos(SPLIT_WAIT.toNanos() / 50)) {
                for (ShardRecord shard : access.blocking().shardMap().shards()) {
                    if (before.shard(shard.id()) == null) {
                        IntStream.range(0, 100_000)
                                .mapToObj(suffix -> space.part(name, "5-" + suffix))
                                .filter(key -> shard.range().contains(KeyHash.token(key.toByteArray())))
                                .findFirst()
                                .ifPresent(key -> access.alongside(write(5, key, 1)));
                        return;
                    }
                }
            }
        }

        /** Matches the request of one round of a snapshot to the shard of a slot. */
        Predicate<OperationRequest> asks(Predicate<ChangesOp> round, int slot) {
            return request -> round.test(Gates.changesOf(request))
                    && ShardMapMessages.fromMessage(Gates.changesOf(request).getRange())
                            .contains(KeyHash.token(key(slot).toByteArray()));
        }

        /** The group is never empty, but each shard is whenever it is asked. */
        WorkloadCall snapshotBehindTheCoin() {
            return call(READ, access -> {
                access.alongside(write(1, 1));
                Gates gates = new Gates()
                        .before(asks(ChangesOp::getFromNow, 1), () -> move(1, 0, access))
                        .before(asks(ChangesOp::getConfirm, 0), () -> move(0, 1, access))
                        .before(asks(ChangesOp::getConfirm, 1), () -> move(1, 0, access));
                // An operation of its own, so that it begins after the coin exists.
                access.alongside(snapshot(READ, same -> gates));
                return Access.await(
                        access.client().transact(transaction -> perform(READ, transaction, access), access.write()));
            });
        }

        private void move(int from, int to, Access access) {
            access.alongside(write(to, 1));
            access.alongside(write(from, 0));
        }

        /** Reads the first slot, and the rest long after both have changed. */
        WorkloadCall slowSnapshot() {
            return call(READ, access -> {
                try (Snapshot snapshot = access.blocking().snapshot(List.of(prefix), access.timeout())) {
                    Optional<KeyValue> first = snapshot.getEntry(key(0));
                    access.alongside(write(0, 1));
                    access.alongside(write(1, 2));
                    LockSupport.parkNanos(SLOW_READ.toNanos());
                    return Stream.concat(
                                    first.stream(),
                                    snapshot.scan(range(READ, access).after(key(0))).stream())
                            .toList();
                }
            });
        }
    }
}
