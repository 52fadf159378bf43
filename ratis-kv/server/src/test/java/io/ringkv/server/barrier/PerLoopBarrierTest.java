package io.ringkv.server.barrier;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.server.fake.FakeBarrier;
import io.ringkv.server.fake.FakeReplica;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PerLoopBarrierTest {
    @Test
    void confirmsAReadOnItsOwnLoopAndOtherThreadsOnTheFirst() throws Exception {
        try (EventLoops loops = EventLoops.start(4, "test-loop")) {
            List<FakeBarrier> barriers = new ArrayList<>();
            List<PerLoopBarrier.Member> members = new ArrayList<>();
            for (EventExecutor loop : loops.group()) {
                FakeBarrier barrier = new FakeBarrier();
                barrier.hold();
                barriers.add(barrier);
                members.add(new PerLoopBarrier.Member(loop, barrier));
            }
            PerLoopBarrier all = new PerLoopBarrier(members);
            FakeReplica replica = new FakeReplica(1, TokenRange.fullCircle());
            Runnable read = () -> all.confirm(replica, new ReadProbe());

            read.run();
            members.get(1).loop().submit(read).get();
            members.get(1).loop().submit(read).get();
            members.get(3).loop().submit(read).get();

            assertThat(barriers).extracting(FakeBarrier::held).containsExactly(1, 2, 0, 1);
        }
    }
}
