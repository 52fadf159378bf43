package io.ringkv.server.main;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.Readiness;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ReadinessLatchTest {
    private static final Readiness WAITS =
            Readiness.newBuilder().setWaitsFor("a rebuild").build();

    private long nanos;
    private final ReadinessLatch latch = new ReadinessLatch(
            new ServerId(1), () -> Optional.of(ShardMap.empty(new ClusterId(new UUID(7, 7)))), () -> nanos);

    @Test
    void onlyAVerdictThatIsNotProvisionalLasts() {
        latch.answered(Readiness.newBuilder().setProvisional(true).build());
        assertThat(latch.waitsFor()).isEmpty();
        latch.answered(WAITS);
        nanos += TimeUnit.DAYS.toNanos(1);
        assertThat(latch.waitsFor()).isEqualTo("a rebuild");

        latch.answered(Readiness.getDefaultInstance());
        latch.answered(WAITS);
        assertThat(latch.waitsFor()).isEmpty();
        assertThat(latch.asks()).isFalse();
    }

    @Test
    void decidesAloneOnlyWhileNoManagerHasAnswered() {
        assertThat(latch.waitsFor()).contains("manager");
        nanos += TimeUnit.MILLISECONDS.toNanos(ReadinessLatch.MANAGER_WAIT_MILLIS);
        assertThat(latch.waitsFor()).isEmpty();

        latch.answered(WAITS);
        assertThat(latch.waitsFor()).isEqualTo("a rebuild");
    }

    @Test
    void waitsForTheVerdictOfAManagerThatHasJustRegisteredIt() {
        nanos += TimeUnit.DAYS.toNanos(1);
        latch.heardManager();

        assertThat(latch.waitsFor()).contains("manager");
    }
}
