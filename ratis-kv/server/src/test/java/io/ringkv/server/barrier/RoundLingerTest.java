package io.ringkv.server.barrier;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RoundLingerTest {
    private final BarrierFixture fixture = new BarrierFixture();
    private final LedReplica replica = new LedReplica(1);

    private void serveAnIntervalOf(int clients) {
        for (int i = 0; i < 64; i++) {
            fixture.barrier.confirm(replica, new ReadProbe().from(i % clients));
        }
        fixture.loop.run();
        fixture.peers.take().forEach(fixture::confirm);
        fixture.loop.advanceMillis(5);
    }

    @Test
    void beginsARoundWhenAQuarterOfManyClientsWait() {
        serveAnIntervalOf(16);
        List<ReadProbe> reads = List.of(fixture.read(replica), fixture.read(replica), fixture.read(replica));
        assertThat(fixture.peers.take()).isEmpty();

        fixture.read(replica);
        fixture.confirm(fixture.peers.takeOne());
        reads.forEach(ReadProbe::assertServed);
    }

    @Test
    void waitsNoLongerThanTheLingerTime() {
        serveAnIntervalOf(64);
        ReadProbe read = fixture.read(replica);
        assertThat(fixture.peers.take()).isEmpty();

        fixture.loop.advanceMillis(1);
        read.assertWaiting();
        fixture.confirm(fixture.peers.takeOne());
        read.assertServed();
    }

    @Test
    void doesNotWaitWithFewClients() {
        serveAnIntervalOf(15);
        fixture.read(replica);
        assertThat(fixture.peers.take()).hasSize(1);
    }

    @Test
    void doesNotWaitAfterAPause() {
        serveAnIntervalOf(64);
        fixture.loop.advanceMillis(5);
        fixture.read(replica);
        assertThat(fixture.peers.take()).hasSize(1);
    }

    @Test
    void doesNotWaitOnTheOnlyVoter() {
        replica.voters = VoterIds.of(1);
        serveAnIntervalOf(64);
        fixture.read(replica).assertServed();
    }
}
