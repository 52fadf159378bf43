package io.ringkv.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.ringkv.client.Batch;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.Rotation;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.DecideOp;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Interrupts a transfer over three shards between the steps of its commit. It must take effect entirely if the home has
 * applied its TXN, and otherwise not at all. Prints how long a reader of its keys had to wait.
 */
@Tag("system")
final class InterruptedCommitIT {
    private static final PrintStream OUT = new PrintStream(new FileOutputStream(FileDescriptor.out), true);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(TIMEOUT);
    private static final AtomicInteger KEYS = new AtomicInteger();
    private static final List<Long> BEFORE = List.of(100L, 100L, 100L);
    private static final List<Long> AFTER = List.of(80L, 110L, 110L);

    @SuppressWarnings("NullAway.Init") // set before all tests
    private static EmbeddedCluster cluster;

    /** The last step that the client has completed. */
    enum Step {
        RESERVE,
        FIRST_PREPARE,
        SECOND_PREPARE,
        TXN,
        FIRST_COMMIT,
        SECOND_COMMIT
    }

    @BeforeAll
    static void startCluster() {
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3).withShards(3));
    }

    @AfterAll
    static void endCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void readersAndWritersGoOnAfterTheClientDies(Step last) {
        try (Transfer transfer = new Transfer()) {
            transfer.runUntil(last);

            transfer.assertSettled("client dead after " + last);
        }
    }

    @Test
    void aTxnThatArrivesAfterItsPartsWereAbortedIsRefused() {
        try (Transfer transfer = new Transfer()) {
            transfer.runUntil(Step.SECOND_PREPARE);
            transfer.assertSettled("client stalled before TXN");

            transfer.runUntil(Step.TXN);

            assertThat(transfer.committed).isFalse();
            transfer.assertSettled("late TXN");
        }
    }

    @Test
    void partsAreAbortedAfterTheSessionHasEnded() {
        Transfer transfer = new Transfer();
        try (transfer) {
            transfer.runUntil(Step.SECOND_PREPARE);
        }

        transfer.assertSettled("client closed before TXN");
    }

    @ParameterizedTest
    @CsvSource({"SECOND_PREPARE, 1, true", "TXN, 0, false"})
    void aKilledLeaderLeavesTheTransferWhole(Step last, int account, boolean clientGoesOn) {
        try (Transfer transfer = new Transfer()) {
            String leader = cluster.leaderOf(transfer.accounts.get(account));
            transfer.runUntil(last);

            cluster.kill(leader);
            if (clientGoesOn) {
                transfer.runUntil(Step.SECOND_COMMIT);
            }

            transfer.assertSettled("leader of the " + (account == 0 ? "home" : "participant") + " killed after " + last
                    + (clientGoesOn ? "" : ", client dead"));
        } finally {
            cluster.restoreAll();
        }
    }

    @Tag("soak")
    @ParameterizedTest
    @MethodSource("allKills")
    void aLeaderKilledAfterAnyStepLeavesTheTransferWhole(Step last, int account, boolean clientGoesOn) {
        aKilledLeaderLeavesTheTransferWhole(last, account, clientGoesOn);
    }

    static List<Arguments> allKills() {
        return Rotation.share(
                Stream.of(Step.values())
                        .flatMap(last -> Stream.of(0, 1)
                                .flatMap(account -> Stream.of(
                                        Arguments.of(last, account, true), Arguments.of(last, account, false))))
                        .toList(),
                6);
    }

    @Test
    void aPrepareRepeatedAfterCommitOrForgetIsNotAppliedAgain() {
        try (Transfer transfer = new Transfer()) {
            // On a starved machine the shards may abort the parts first, which the last assertion then expects.
            transfer.runUntil(Step.SECOND_COMMIT);
            TxnPart first = transfer.parts.get(0);

            assertThat(transfer.prepare(1).getPrepareId()).isGreaterThan(first.getPrepareId());
            transfer.commit(first);
            transfer.assertSettled("PREPARE repeated after COMMIT");

            EmbeddedCluster.await(TIMEOUT, () -> !transfer.isListed(first), () -> "the home keeps the commit record");
            assertThat(transfer.prepare(1).getPrepareId()).isGreaterThan(first.getPrepareId());
            transfer.commit(first);
            transfer.assertSettled("PREPARE repeated after FORGET");
        }
    }

    /** A transfer from an account at the home to one on each other shard, with a client of its own. */
    private static final class Transfer implements AutoCloseable {
        private final BlockingRingKvClient other = cluster.client().blocking();
        private final RingKvClient client = cluster.newClient();
        private final ShardCalls calls = ShardCalls.of(client);
        private final List<ShardId> shards;
        private final List<Bytes> accounts;
        private final Reservation reservation;
        private final List<TxnPart> parts = new ArrayList<>();
        private Step done = Step.RESERVE;
        private boolean committed;

        Transfer() {
            Map<ShardId, Bytes> byShard = new TreeMap<>();
            while (byShard.size() < BEFORE.size()) {
                Bytes key = Bytes.utf8("account/" + KEYS.incrementAndGet());
                byShard.put(other.locate(key).shard().id(), key);
            }
            shards = List.copyOf(byShard.keySet());
            accounts = List.copyOf(byShard.values());
            accounts.forEach(account -> other.increment(account, BEFORE.get(0), WRITE));
            reservation = calls.reserve(shards.get(0), TIMEOUT).join();
        }

        void runUntil(Step last) {
            for (Step step : EnumSet.range(done, last).stream().skip(1).toList()) {
                done = step;
                switch (done) {
                    case RESERVE -> throw new AssertionError("the constructor reserves");
                    case FIRST_PREPARE, SECOND_PREPARE -> parts.add(prepare(parts.size() + 1));
                    case TXN -> committed = decide();
                    case FIRST_COMMIT, SECOND_COMMIT -> {
                        if (committed) {
                            commit(parts.get(done == Step.FIRST_COMMIT ? 0 : 1));
                        }
                    }
                }
            }
        }

        /** An increment, which no revision protects from being applied twice. */
        private TxnWrite write(int account) {
            Batch batch = Batch.builder()
                    .increment(accounts.get(account), AFTER.get(account) - BEFORE.get(account))
                    .build();
            return TxnWrite.newBuilder()
                    .setItem(batch.toOperation().getItems(0))
                    .build();
        }

        TxnPart prepare(int account) {
            PrepareOp prepare = PrepareOp.newBuilder()
                    .setId(reservation.id())
                    .setFloor(reservation.floor())
                    .addWrites(write(account))
                    .build();
            return TxnPart.newBuilder()
                    .setShard(shards.get(account).value())
                    .setPrepareId(send(OperationType.OPERATION_TYPE_PREPARE, prepare, shards.get(account))
                            .getRevision())
                    .build();
        }

        private boolean decide() {
            TxnOp txn = TxnOp.newBuilder()
                    .setId(reservation.id())
                    .addWrites(write(0))
                    .addAllParts(parts)
                    .build();
            try {
                assertThat(calls.call(reservation, txn, TIMEOUT).join().getCode())
                        .isZero();
                return true;
            } catch (CompletionException e) {
                assertThat(e.getCause())
                        .isInstanceOfSatisfying(
                                RingKvException.class,
                                refusal -> assertThat(refusal.code().effect()).isEqualTo(Effect.NOT_APPLIED));
                return false;
            }
        }

        void commit(TxnPart part) {
            FinishOp commit = FinishOp.newBuilder()
                    .addParts(FinishOp.Part.newBuilder().setId(reservation.id()).setPrepareId(part.getPrepareId()))
                    .build();
            send(OperationType.OPERATION_TYPE_COMMIT, commit, new ShardId(part.getShard()));
        }

        boolean isListed(TxnPart part) {
            DecideOp decide = DecideOp.newBuilder()
                    .setId(reservation.id())
                    .setPart(part)
                    .setFloor(reservation.floor())
                    .build();
            return send(OperationType.OPERATION_TYPE_DECIDE, decide, shards.get(0))
                            .getNumber()
                    == 1;
        }

        private Reply send(OperationType type, MessageLite operation, ShardId shard) {
            Reply reply = calls.call(type, operation, new Target.Shard(shard), TIMEOUT)
                    .join();
            assertThat(reply.getCode()).as("%s: %s", type, reply).isZero();
            return reply;
        }

        /** Another client reads all of the transfer or none, and can write its keys. */
        void assertSettled(String situation) {
            long begin = System.nanoTime();
            List<Long> balances = accounts.stream()
                    .map(account -> other.get(account, ReadOptions.defaults().withTimeout(TIMEOUT))
                            .entry()
                            .orElseThrow())
                    .map(entry -> Long.parseLong(entry.value().toUtf8()))
                    .toList();
            OUT.printf(
                    Locale.ROOT,
                    "%s: %s; the reader waited %d ms%n",
                    situation,
                    committed ? "committed" : "aborted",
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));

            assertThat(balances).isEqualTo(committed ? AFTER : BEFORE);
            assertThat(accounts.stream()
                            .map(account -> other.increment(account, 0, WRITE).value()))
                    .isEqualTo(balances);
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
