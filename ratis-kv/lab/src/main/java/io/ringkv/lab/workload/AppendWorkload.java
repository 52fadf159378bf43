package io.ringkv.lab.workload;

import io.ringkv.client.Batch;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.client.MultiGetResult;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.common.id.ShardId;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.StepwiseCommit;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.MicroOperation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A workload that reads lists and appends unique elements to them, in transactions and with plain operations. Both are
 * recorded as transactions, because they must fit into one serial order.
 *
 * <p>The lists come in groups that lie on one shard, so that a multi-get and a batch of a group are atomic. Every read
 * records a whole list, so a group is replaced by a new generation after a few appends.
 *
 * <p>Every fourth caller provokes plain operations that meet the lock of a transaction ({@link Interleavings}).
 */
final class AppendWorkload implements Workload {
    private static final int LISTS_PER_GROUP = 3;
    private static final int APPENDS_PER_GENERATION = 32;
    private static final int MAX_STEPS = 4;
    private static final int CALLERS_PER_TEAM = 4;
    private static final int PROVOKING_CALLER = 2;

    private final KeySpace space;
    private final List<String> groups;
    private final AtomicIntegerArray appends;
    private final Set<String> appendedLists = ConcurrentHashMap.newKeySet();

    /** One object per element keeps the history small. */
    private final Map<String, Datum> elements = new ConcurrentHashMap<>();

    AppendWorkload(KeySpace space, List<String> groups) {
        this.space = space;
        this.groups = List.copyOf(groups);
        this.appends = new AtomicIntegerArray(groups.size());
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        if (number % CALLERS_PER_TEAM == PROVOKING_CALLER) {
            return new Interleavings(number / CALLERS_PER_TEAM, random);
        }
        Deque<MicroOperation> appended = new ArrayDeque<>();
        return () -> {
            MicroOperation last = appended.poll();
            if (last != null) {
                // A commit is acknowledged while its other shards may still hold the old values.
                return anyRead(new MicroOperation(false, last.key(), Datum.nothing()), random);
            }
            int group = anyGroup(random);
            int list = random.nextInt(LISTS_PER_GROUP);
            int choice = random.nextInt(100);
            if (choice < 5) {
                int other = anyGroup(random);
                return snapshot(List.of(read(group, generation(group), list), read(other, generation(other), 0)));
            }
            if (choice < 60) {
                List<MicroOperation> steps = Stream.generate(() -> anyStep(random))
                        .limit(1L + random.nextInt(MAX_STEPS))
                        .toList();
                steps.stream().filter(MicroOperation::isAppend).limit(1).forEach(appended::add);
                return transaction(steps);
            }
            if (choice < 80) {
                return anyRead(read(group, generation(group), list), random);
            }
            return compareAndSet(
                    choice < 95
                            ? List.of(append(group, list))
                            : List.of(append(group, list), append(group, (list + 1) % LISTS_PER_GROUP)));
        };
    }

    private WorkloadCall anyRead(MicroOperation read, SplittableRandom random) {
        int choice = random.nextInt(3);
        return choice == 0 ? get(read) : choice == 1 ? scan(read) : multiGet(read);
    }

    @Override
    public List<Read> readsOf(State state) {
        List<MicroOperation> reads = appendedLists.stream()
                .sorted()
                .map(list -> new MicroOperation(false, list, Datum.nothing()))
                .toList();
        List<MicroOperation> results = reads.stream()
                .map(read -> found(
                        read, Optional.ofNullable(state.get(key(read)).text()).map(Bytes::utf8)))
                .toList();
        return reads.isEmpty()
                ? List.of()
                : List.of(new Read(Function.TXN, "", MicroOperation.toDatum(reads), MicroOperation.toDatum(results)));
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        List<WorkloadCall> calls = new ArrayList<>();
        for (int group = 0; group < groups.size(); group++) {
            for (int generation = 0; generation <= generation(group); generation++) {
                calls.add(multiGet(read(group, generation, 0)));
            }
        }
        return calls;
    }

    /** Prefers the first groups, because anomalies need transactions that meet. */
    private int anyGroup(SplittableRandom random) {
        return random.nextInt(1 + random.nextInt(groups.size()));
    }

    private int generation(int group) {
        return appends.get(group) / APPENDS_PER_GENERATION;
    }

    private MicroOperation anyStep(SplittableRandom random) {
        int group = anyGroup(random);
        int list = random.nextInt(LISTS_PER_GROUP);
        return random.nextBoolean() ? append(group, list) : read(group, generation(group), list);
    }

    private MicroOperation read(int group, int generation, int list) {
        return new MicroOperation(false, groups.get(group) + "." + generation + "/" + list, Datum.nothing());
    }

    private MicroOperation append(int group, int list) {
        int count = appends.getAndIncrement(group);
        String name = read(group, count / APPENDS_PER_GENERATION, list).key();
        return new MicroOperation(true, name, Datum.of(1 + count % APPENDS_PER_GENERATION));
    }

    private Bytes key(MicroOperation step) {
        String[] groupAndList = step.key().split("/", -1);
        return space.member(groupAndList[0], Integer.parseInt(groupAndList[1]));
    }

    private WorkloadCall transaction(List<MicroOperation> steps) {
        return call(
                steps,
                access -> answer(access.blocking()
                        .transact(
                                transaction -> steps.stream()
                                        .map(step -> perform(step, transaction))
                                        .toList(),
                                access.write())));
    }

    private WorkloadCall snapshot(List<MicroOperation> reads) {
        return call(reads, access -> {
            List<Optional<Bytes>> lists =
                    access.readSnapshot(reads.stream().map(this::key).toList());
            return answer(IntStream.range(0, reads.size())
                    .mapToObj(i -> found(reads.get(i), lists.get(i)))
                    .toList());
        });
    }

    private MicroOperation perform(MicroOperation step, BlockingTransaction transaction) {
        Optional<Bytes> list = transaction.get(key(step));
        if (!step.isAppend()) {
            return found(step, list);
        }
        transaction.put(key(step), extended(list, step));
        return step;
    }

    private WorkloadCall get(MicroOperation step) {
        return call(List.of(step), access -> {
            Optional<KeyValue> entry =
                    access.blocking().get(key(step), access.read()).entry();
            return answer(List.of(found(step, entry.map(KeyValue::value))));
        });
    }

    /** Reads all lists in the group of this one. */
    private WorkloadCall multiGet(MicroOperation step) {
        List<MicroOperation> steps =
                groupReads(step.key().substring(0, step.key().indexOf('/')));
        return call(steps, access -> answer(steps, entries(steps, access)));
    }

    private static List<MicroOperation> groupReads(String group) {
        return IntStream.range(0, LISTS_PER_GROUP)
                .mapToObj(list -> new MicroOperation(false, group + "/" + list, Datum.nothing()))
                .toList();
    }

    /** A scan ends its page before a locked key, so it is atomic only per key, and only one list is recorded. */
    private WorkloadCall scan(MicroOperation step) {
        String key = key(step).toUtf8();
        ScanRequest group = ScanRequest.prefix(key.substring(0, key.lastIndexOf('/') + 1));
        return call(List.of(step), access -> {
            Map<Bytes, KeyValue> entries = new HashMap<>();
            try (Scan scan = access.blocking().scan(group.withTimeout(access.timeout()))) {
                scan.forEachRemaining(entry -> entries.put(entry.key(), entry));
            }
            return answer(List.of(step), entries);
        });
    }

    /** Appends to different lists of one shard, unless one of them changes after it was read. */
    private WorkloadCall compareAndSet(List<MicroOperation> steps) {
        return call(steps, access -> {
            Map<Bytes, KeyValue> entries = entries(steps, access);
            Batch.Builder batch = Batch.builder();
            for (MicroOperation step : steps) {
                Optional<KeyValue> entry = Optional.ofNullable(entries.get(key(step)));
                Expectation unchanged = entry.map(read -> Expectation.revision(read.modRevision()))
                        .orElse(Expectation.absent());
                Bytes list = extended(entry.map(KeyValue::value), step);
                if (steps.size() == 1) {
                    return applied(
                            access.blocking()
                                    .compareAndSet(key(step), unchanged, list, access.write())
                                    .applied(),
                            steps);
                }
                batch.compareAndSet(key(step), unchanged, list);
            }
            return applied(
                    access.blocking().batch(batch.build(), access.write()).applied(), steps);
        });
    }

    private Map<Bytes, KeyValue> entries(List<MicroOperation> steps, Access access) {
        return access.blocking()
                .multiGet(steps.stream().map(this::key).toList(), access.read())
                .entries();
    }

    private static Bytes extended(Optional<Bytes> list, MicroOperation append) {
        return Bytes.utf8(list.map(stored -> stored.toUtf8() + " ").orElse("") + append.value());
    }

    private MicroOperation found(MicroOperation read, Optional<Bytes> list) {
        Datum value = list.map(stored -> Datum.of(Stream.of(stored.toUtf8().split(" ", -1))
                        .map(element -> elements.computeIfAbsent(element, Datum.Text::new))
                        .toList()))
                .orElse(Datum.nothing());
        return new MicroOperation(false, read.key(), value);
    }

    private Answer answer(List<MicroOperation> reads, Map<Bytes, KeyValue> entries) {
        return answer(reads.stream()
                .map(read ->
                        found(read, Optional.ofNullable(entries.get(key(read))).map(KeyValue::value)))
                .toList());
    }

    private static Answer answer(List<MicroOperation> steps) {
        return Answer.of(MicroOperation.toDatum(steps));
    }

    private static Answer applied(boolean applied, List<MicroOperation> steps) {
        return applied ? answer(steps) : Answer.refusedUnseen();
    }

    private WorkloadCall call(List<MicroOperation> steps, WorkloadCall.Action action) {
        steps.stream().filter(MicroOperation::isAppend).forEach(step -> appendedLists.add(step.key()));
        return new WorkloadCall(Function.TXN, "", MicroOperation.toDatum(steps), action);
    }

    /**
     * A caller that uses a list while a transaction has it locked. It sends no COMMIT, so the lock stays until the
     * home's leader does. Each round has new lists that no other caller uses, so it does not depend on the throughput
     * or on what other callers do.
     */
    private final class Interleavings implements Operator {
        private static final int KINDS = 5;

        private final int team;
        private final SplittableRandom random;
        private long round;

        Interleavings(int team, SplittableRandom random) {
            this.team = team;
            this.random = random;
        }

        @Override
        public WorkloadCall next() {
            String generation = ".t" + team + "r" + round;
            String group = groups.get(random.nextInt(groups.size())) + generation;
            List<MicroOperation> reads = groupReads(group);
            return call(reads, access -> {
                ShardId participant = access.shardOf(space.member(group, 0));
                Optional<String> home = groups.stream()
                        .map(other -> other + generation)
                        .filter(other -> access.shardOf(space.member(other, 0)).compareTo(participant) < 0)
                        .findFirst();
                return answer(reads, home.isEmpty() ? entries(reads, access) : provoke(home.get(), group, access));
            });
        }

        /** Returns a multi-get of the group. */
        private Map<Bytes, KeyValue> provoke(String home, String group, Access access) {
            List<MicroOperation> reads = groupReads(group);
            return switch ((int) ((team + round++) % KINDS)) {
                case 0 -> readBehindCommit(home, group, get(reads.get(0)), access);
                case 1 -> readBehindCommit(home, group, multiGet(reads.get(0)), access);
                case 2 -> readBehindCommit(home, group, scan(reads.get(0)), access);
                case 3 -> writeBetweenPrepareAndCommit(home, group, access);
                default -> multiGetPastTwoLocks(home, group, access);
            };
        }

        /** Reads the first list after its transaction is acknowledged and before its shard has been told. */
        private Map<Bytes, KeyValue> readBehindCommit(String home, String group, WorkloadCall read, Access access) {
            access.alongside(commitLeavingLock(home, group, 0));
            access.alongside(read);
            return entries(groupReads(group), access);
        }

        /**
         * A multi-get meets the lock of a transaction that is then aborted, and after it the lock of an acknowledged
         * one. Both are prepared first, because a waiting multi-get keeps later transactions from its keys.
         */
        private Map<Bytes, KeyValue> multiGetPastTwoLocks(String home, String group, Access access) {
            List<MicroOperation> reads = groupReads(group);
            StepwiseCommit blocker = StepwiseCommit.writing(access, puts(List.of(first(home, 0), first(group, 0))));
            if (!blocker.prepare()) {
                return entries(reads, access);
            }
            access.alongside(commitLeavingLock(home, group, 1));
            access.alongside(call(reads, other -> {
                CompletableFuture<MultiGetResult> waiting = other.client()
                        .multiGet(reads.stream().map(AppendWorkload.this::key).toList(), other.read());
                blocker.abort();
                return answer(reads, Access.await(waiting).entries());
            }));
            return entries(reads, access);
        }

        /**
         * A plain write appends to a list that a prepared transaction has read as empty. The write must wait until the
         * shard has aborted the part, and then the TXN is refused.
         */
        private Map<Bytes, KeyValue> writeBetweenPrepareAndCommit(String home, String group, Access access) {
            MicroOperation read = groupReads(group).get(0);
            MicroOperation write = first(home, 0);
            StepwiseCommit commit = StepwiseCommit.writingIfAbsent(access, puts(List.of(write)), key(read));
            if (commit.prepare()) {
                access.alongside(compareAndSet(List.of(first(group, 0))));
                List<MicroOperation> steps = List.of(read, write);
                access.alongside(call(steps, other -> applied(commit.decide(), steps)));
            }
            return entries(groupReads(group), access);
        }

        private WorkloadCall commitLeavingLock(String home, String group, int list) {
            List<MicroOperation> steps = List.of(first(home, list), first(group, list));
            return call(steps, access -> {
                StepwiseCommit commit = StepwiseCommit.writing(access, puts(steps));
                return applied(commit.prepare() && commit.decide(), steps);
            });
        }

        /** The only append to a list, which therefore needs no read. */
        private MicroOperation first(String group, int list) {
            return new MicroOperation(true, group + "/" + list, Datum.of(1));
        }

        private Batch puts(List<MicroOperation> steps) {
            Batch.Builder batch = Batch.builder();
            steps.forEach(append -> batch.put(key(append), extended(Optional.empty(), append)));
            return batch.build();
        }
    }
}
