package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.ClockRevisions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class PinnedStateTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final ChangingShards cluster = new ChangingShards(new Random(1));

    static List<KeyspaceRecord> marksOfFailovers() {
        return List.of(
                KeyspaceRecord.newBuilder()
                        .setFormerMirror(KeyspaceMirror.newBuilder().setForced(true))
                        .build(),
                KeyspaceRecord.newBuilder()
                        .setCompacted(ClockRevisions.ofLiftedFence(Instant.EPOCH, 1))
                        .build());
    }

    @ParameterizedTest
    @MethodSource("marksOfFailovers")
    void aFailoverRightAfterTheCutNeedsAnotherCut(KeyspaceRecord mark) {
        assertThatThrownBy(() -> pinAndThen(() -> cluster.failOver(mark)))
                .hasMessageStartingWith("CONDITION_FAILED")
                .hasMessageContaining(ChangingShards.KEYSPACE);
        assertThat(cluster.pins()).isZero();

        PinnedState next = cluster.pin();
        next.cut().close();
        assertThat(next.keyspaces()).map(KeyspaceRecord::getName).containsExactly(ChangingShards.KEYSPACE);
    }

    @Test
    void aKeyspaceThatIsCreatedAfterTheCutIsNoPartOfIt() {
        PinnedState state = pinAndThen(cluster::recreateKeyspace);
        state.cut().close();

        assertThat(state.keyspaces()).isEmpty();
    }

    private PinnedState pinAndThen(Runnable change) {
        return PinnedState.take(cluster, TIMEOUT, () -> {
            Cut cut = Cut.take(cluster, TIMEOUT);
            change.run();
            return cut;
        });
    }
}
