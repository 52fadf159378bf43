package io.ringkv.client.backup;

import static io.ringkv.rpc.OperationType.OPERATION_TYPE_CUT;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_HOLD;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_RELEASE;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_RETAIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.KeyValue;
import io.ringkv.client.ScanRequest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class CutTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final FakeShards cluster = new FakeShards(3);
    private final AtomicBoolean happened = new AtomicBoolean();

    @Test
    void waitsUntilNoShardHasAPreparedTransaction() {
        cluster.shards.get(1).prepared = 3;

        assertCutIsOneInstant();
    }

    @Test
    void keepsAllShardsPausedUntilTheSlowestHasAnswered() {
        once(
                1,
                OPERATION_TYPE_CUT,
                () -> new CompletableFuture<Boolean>().completeOnTimeout(true, 30, TimeUnit.MILLISECONDS));

        assertCutIsOneInstant();
        assertThat(happened).isTrue();
    }

    @Test
    void beginsAgainIfAHoldLapsesBeforeTheLastShardPauses() {
        once(3, OPERATION_TYPE_CUT, () -> {
            cluster.endHold(1);
            return FakeShards.now();
        });

        assertCutIsOneInstant();
        assertThat(happened).isTrue();
    }

    @Test
    void beginsAgainIfTheReleaseOfALapsedHoldIsInDoubt() {
        cluster.before = (shard, type) -> {
            if (shard == 3 && type == OPERATION_TYPE_CUT && !happened.get()) {
                cluster.endHold(1);
            }
            boolean lost = shard == 1 && type == OPERATION_TYPE_RELEASE && !happened.getAndSet(true);
            return lost ? failure(ErrorCode.OUTCOME_UNKNOWN) : FakeShards.now();
        };

        assertCutIsOneInstant();
    }

    @Test
    void resumesTheOtherShardsWhileOneDoesNotAnswer() {
        CompletableFuture<Boolean> othersResumed = new CompletableFuture<>();
        cluster.before = (shard, type) -> {
            if (shard == 3 && type == OPERATION_TYPE_RELEASE) {
                othersResumed.complete(true);
            }
            return shard == 2 && type == OPERATION_TYPE_CUT ? othersResumed : FakeShards.now();
        };

        assertCutIsOneInstant();
    }

    @ParameterizedTest
    @EnumSource(names = {"OPERATION_TYPE_RETAIN", "OPERATION_TYPE_HOLD", "OPERATION_TYPE_CUT"})
    void beginsAgainIfAShardLosesItsLeader(OperationType step) {
        once(2, step, () -> failure(ErrorCode.NO_LEADER));

        assertCutIsOneInstant();
        assertThat(happened).isTrue();
    }

    @Test
    void beginsAgainIfTheRangesHaveChanged() {
        cluster.published = FakeShards.mapOf(2);
        once(1, OPERATION_TYPE_HOLD, () -> {
            cluster.published = cluster.actual;
            return FakeShards.now();
        });

        assertCutIsOneInstant();
    }

    @Test
    void refusesAMapWithAGap() {
        ShardMap map = cluster.actual;
        cluster.published =
                new ShardMap(map.cluster(), 1, 1, map.shards().subList(0, 2), List.of(), List.of(), map.activeLevel());

        assertThatThrownBy(() -> Cut.take(cluster, Duration.ofMillis(1))).hasMessageContaining("not placed");
    }

    @Test
    void renewsItsPinsAndAsksForBriefHistory() throws InterruptedException {
        CountDownLatch twoRounds = new CountDownLatch(6);
        try (Cut cut = new Cut(cluster, TIMEOUT, Duration.ofMillis(1))) {
            cluster.before = (shard, type) -> {
                if (type == OPERATION_TYPE_RETAIN) {
                    twoRounds.countDown();
                }
                return FakeShards.now();
            };

            assertThat(twoRounds.await(60, TimeUnit.SECONDS)).isTrue();
            assertThat(List.copyOf(cluster.retains))
                    .allMatch(RetainOp::hasForMillis)
                    .map(RetainOp::getPin)
                    .contains(cut.points().get(0).revision());
        }
    }

    @Test
    void scansInKeyOrderWhileAShardSplits() {
        FakeShards one = new FakeShards(1);
        List<String> keys = IntStream.range(100, 200).mapToObj(i -> "key" + i).toList();
        keys.forEach(key -> one.entries.add(FakeShards.entry(key, "v").build()));
        List<String> found = new ArrayList<>();

        try (Cut cut = Cut.take(one, TIMEOUT)) {
            Iterator<KeyValue> scan = cut.scan(ScanRequest.all());
            while (scan.hasNext()) {
                found.add(scan.next().key().toString());
                if (found.size() == 10 || found.size() == 50) {
                    one.actual = FakeShards.mapOf(found.size() == 10 ? 2 : 4);
                    one.published = one.actual;
                }
            }
        }

        assertThat(found).hasSameSizeAs(keys).isSorted().doesNotHaveDuplicates();
    }

    private void once(int onShard, OperationType onType, Supplier<CompletableFuture<?>> event) {
        cluster.before = (shard, type) ->
                shard == onShard && type == onType && !happened.getAndSet(true) ? event.get() : FakeShards.now();
    }

    private static CompletableFuture<?> failure(ErrorCode code) {
        return CompletableFuture.failedFuture(RingKvException.builder(code).build());
    }

    private void assertCutIsOneInstant() {
        try (Cut cut = Cut.take(cluster, TIMEOUT)) {
            List<Long> revisions =
                    cut.points().stream().map(Shards.Point::revision).toList();
            assertThat(cluster.instants).contains(revisions);
            assertThat(cluster.shards).allSatisfy(shard -> {
                assertThat(shard.hold).isZero();
                assertThat(shard.pins).containsExactly(shard.revision);
            });
        }
        assertThat(cluster.shards).allSatisfy(shard -> assertThat(shard.pins).isEmpty());
    }
}
