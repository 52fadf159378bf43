package io.ringkv.process.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.process.timeout.PeerTimeout;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class PeerTimeoutTest {
    @Test
    void aPauseOfThisProcessUsesUpOnlyATenth() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.freezeTime();
        AtomicInteger expired = new AtomicInteger();
        var unused = PeerTimeout.start(channel.eventLoop(), 10_000, expired::incrementAndGet);

        channel.advanceTimeBy(1, TimeUnit.HOURS);
        for (int second = 1; second <= 12; second++) {
            channel.runPendingTasks();
            assertThat(expired).hasValue(second < 10 ? 0 : 1);
            channel.advanceTimeBy(1, TimeUnit.SECONDS);
        }
    }
}
