package io.ringkv.testing.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ScanRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.instruction.DiskSteps;
import io.ringkv.testing.cluster.LongTimeouts;
import io.ringkv.testing.cluster.Splits;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Catches a split at a step, kills somebody, and checks what becomes of it: it ends done or undone, all data is there,
 * the disks hold exactly what the shard map says, all replicas are equal, and clients have noticed nothing but time.
 */
final class InterruptedSplits implements AutoCloseable {
    private static final int KEYS = 500;
    private static final int ROUNDS_DEAD = 20;
    private static final List<String> SERVERS = List.of("s1", "s2", "s3");

    /** Who is killed. */
    enum Victim {
        PARENT_LEADER,
        FOLLOWER,
        MANAGER_LEADER
    }

    /** The servers that wait at {@link #diskStep}. One goes on when its future completes, and fails with it. */
    private final Map<String, CompletableFuture<Boolean>> waiting = new ConcurrentHashMap<>();

    private final Set<String> dying = ConcurrentHashMap.newKeySet();
    private final List<Bytes> keys = IntStream.range(1_000, 1_000 + KEYS)
            .mapToObj(i -> Bytes.utf8("kept/" + i))
            .toList();
    private final TestRing ring;
    private final CheckedTraffic traffic;
    private volatile DiskSteps.@Nullable Step diskStep;

    InterruptedSplits(Path root) {
        // Nobody is declared DOWN: the killed process is back in time.
        ring = TestRing.start(
                root,
                new EmbeddedLauncher(this::partsOf),
                RingShape.of(3, 1, 3, Duration.ofMinutes(2))
                        .with("operation.retry-after", "1s")
                        .upgraded());
        keys.stream()
                .map(key -> ring.client().put(key, key, LongTimeouts.WRITE))
                .toList()
                .forEach(CompletableFuture::join);
        traffic = new CheckedTraffic(ring.newClient());
    }

    private ServerParts partsOf(String server) {
        return new ServerParts() {
            @Override
            public DiskSteps diskSteps() {
                return (group, step) -> {
                    if (dying.contains(server)) {
                        throw new IllegalStateException("killed by the test after " + step);
                    }
                    if (step == diskStep) {
                        waiting.computeIfAbsent(server, first -> new CompletableFuture<>())
                                .join();
                    }
                };
            }
        };
    }

    /** One split, one kill. */
    void interrupt(SplitStep step, Victim victim) {
        ClusterStatus before = ring.awaitWhole();
        int parent = widest(before);
        long operation = begin(step, parent);
        Instruction withheld = Objects.requireNonNull(ring.gate().withheld());
        if (step.disk != null) {
            diskStep = step.disk;
            ring.gate().open();
            await("all servers to reach " + step, () -> waiting.size() == SERVERS.size());
        } else if (step.isAfterInstruction()) {
            ring.gate().passInstructionsAndHoldReports();
            await(step + " to be reached", () -> step.isCarriedOut(ring.gate(), withheld));
        }
        if (step == SplitStep.CANCELLED_IN_TIME || step == SplitStep.CANCELLED_TOO_LATE) {
            ring.gate().hold((instruction, hasAddition) -> instruction.hasSplit() || instruction.hasFence());
            ring.operator().cancel(operation);
            await("the fence that undoes it", () -> {
                Instruction last = ring.gate().withheld();
                return last != null && last.hasFence();
            });
        }

        String killed = nameOf(victim, parent);
        killAndGoOn(killed);
        ring.start(killed);

        OperationStatus over = awaitEnd(operation);
        boolean isUndone = step == SplitStep.CANCELLED_IN_TIME;
        if (isUndone) {
            ring.gate().inject(withheld);
        }
        int shards = check().getShardsCount();
        System.out.printf(
                "%-18s %-14s %s %-9s gap %5d ms%n", step, victim, killed, over.getStatus(), traffic.longestGapMillis());
        assertThat(over.getStatus()).as("%s", over).isEqualTo(isUndone ? "CANCELLED" : "DONE");
        assertThat(shards).isEqualTo(before.getShardsCount() + (isUndone ? 0 : 1));
    }

    /** A follower is down from before the split until the others have dropped that entry from their logs. */
    void splitWithoutAVoter() throws IOException {
        ClusterStatus before = ring.awaitWhole();
        int parent = widest(before);
        long operation = begin(SplitStep.BEFORE_SPLIT, parent);
        String absent = nameOf(Victim.FOLLOWER, parent);
        Instruction split = Objects.requireNonNull(ring.gate().withheld());
        ring.kill(absent);
        // The manager would not order it any more.
        await("the shard to split", () -> {
            ring.gate().inject(split);
            return SplitStep.AFTER_SPLIT.isCarriedOut(ring.gate(), split);
        });
        long splitIndex = Objects.requireNonNull(ring.gate().report(ring.gate().leader(parent), parent))
                .getCommitIndex();
        ring.gate().open();
        assertThat(awaitEnd(operation).getStatus()).isEqualTo("DONE");
        await("the parent's log to grow", () -> {
            ReplicaReport leader = ring.gate().report(ring.gate().leader(parent), parent);
            keys.stream()
                    .limit(50)
                    .forEach(key ->
                            ring.client().put(key, key, LongTimeouts.WRITE).join());
            return leader != null && leader.getCommitIndex() > splitIndex + 200;
        });
        for (String server : SERVERS) {
            if (!server.equals(absent)) {
                compact(server, parent, before);
                assertThat(firstLogIndex(server, TestRing.shard(before, parent)))
                        .isGreaterThan(splitIndex);
                assertThat(Objects.requireNonNull(ring.gate().report(ring.id(server), parent))
                                .getSplit()
                                .getRequest())
                        .isEqualTo(split.getSplit());
            }
        }

        ring.start(absent);

        assertThat(check().getShardsCount()).isEqualTo(before.getShardsCount() + 1);
    }

    private static void compact(String server, int shard, ClusterStatus status) {
        String endpoints = status.getServersList().stream()
                .map(each -> each.getServer().getClientAddress())
                .collect(Collectors.joining(","));
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        int exitCode = CommandCall.run(
                said,
                said,
                Map.of(),
                "compact",
                "--server",
                server,
                "--shard",
                Integer.toString(shard),
                "--endpoints",
                endpoints);
        assertThat(exitCode).as(said.toString(StandardCharsets.UTF_8)).isZero();
    }

    private long firstLogIndex(String server, ShardStatus shard) throws IOException {
        try (Stream<Path> files = Files.list(ring.data(server)
                .resolve("raft")
                .resolve(ReplicaAudit.groupOf(shard.getRecord()))
                .resolve("current"))) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.startsWith("log_"))
                    .mapToLong(name -> Long.parseLong(name.replaceAll("\\D+(\\d+).*", "$1")))
                    .min()
                    .orElse(Long.MAX_VALUE);
        }
    }

    private static int widest(ClusterStatus status) {
        return status.getShardsList().stream()
                .map(ShardStatus::getRecord)
                .min(Comparator.comparingLong(record -> record.getRangeEpoch()))
                .orElseThrow()
                .getShard();
    }

    /** Starts a split, and returns its operation when the step's instruction has been held back. */
    private long begin(SplitStep step, int parent) {
        ring.gate().hold((instruction, hasAddition) -> instruction.getActionCase() == step.action);
        long operation = Splits.start(ring.client(), parent).getOperation();
        await("an instruction of " + step, () -> ring.gate().withheld() != null);
        return operation;
    }

    private String nameOf(Victim victim, int parent) {
        long[] id = {0};
        await("a leader of the parent", () -> {
            id[0] = ring.gate().leader(parent);
            return id[0] != 0;
        });
        String leader = ring.label(id[0]);
        return switch (victim) {
            case PARENT_LEADER -> leader;
            case FOLLOWER -> SERVERS.get((SERVERS.indexOf(leader) + 1) % SERVERS.size());
            case MANAGER_LEADER -> ring.managerLeader();
        };
    }

    /** Everything passes again as soon as it is dead, so that the split goes on, if it can, while it is. */
    private void killAndGoOn(String killed) {
        long term = ring.gate().managerTerm();
        dying.add(killed);
        waiting.getOrDefault(killed, new CompletableFuture<>())
                .completeExceptionally(new IllegalStateException("killed by the test"));
        ring.kill(killed);
        dying.clear();
        release();
        ring.gate().open();
        long rounds = traffic.rounds();
        await("clients to go on", () -> traffic.rounds() >= rounds + ROUNDS_DEAD);
        await(
                "another manager to lead",
                () -> SERVERS.contains(killed) || ring.gate().managerTerm() > term);
    }

    private void release() {
        diskStep = null;
        waiting.values().forEach(server -> server.complete(true));
        waiting.clear();
    }

    private OperationStatus awaitEnd(long number) {
        TestRing.await(
                TestRing.PATIENCE,
                () -> RingOperator.isOver(ring.operator().operation(number)) || traffic.hasFailed(),
                () -> "the end of " + ring.operator().operation(number));
        traffic.check();
        return ring.operator().operation(number);
    }

    private ClusterStatus check() {
        ring.awaitStatus(
                "the purge",
                status -> ring.isHeardByAll(status)
                        && status.getShardsList().stream()
                                .allMatch(shard ->
                                        shard.getHealthyReplicas() == SERVERS.size() && !shard.getHoldsSplitHalf()));
        new ReplicaAudit(ring).check(traffic);
        List<KeyValue> found =
                ring.client().blocking().scan(ScanRequest.prefix("kept/").withTimeout(TestRing.PATIENCE)).stream()
                        .toList();
        assertThat(found).extracting(KeyValue::key).isEqualTo(keys);
        assertThat(found).extracting(KeyValue::value).isEqualTo(keys);
        return ring.awaitWhole();
    }

    private void await(String what, BooleanSupplier condition) {
        TestRing.await(what, () -> condition.getAsBoolean() || traffic.hasFailed());
        traffic.check();
    }

    @Override
    public void close() {
        release();
        ring.gate().open();
        try {
            traffic.finish();
        } finally {
            ring.close();
        }
    }
}
