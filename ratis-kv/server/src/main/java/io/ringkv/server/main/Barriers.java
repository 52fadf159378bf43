package io.ringkv.server.main;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.process.CloseStack;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.server.barrier.GrpcPeerConfirmations;
import io.ringkv.server.barrier.PerLoopBarrier;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.barrier.TermBarrier;
import java.util.ArrayList;
import java.util.List;

/** Sets up the read barriers of a server's event loops. Stateless. */
final class Barriers {
    private Barriers() {}

    /**
     * Gives each further loop a barrier like the first, with its own connections to the other servers.
     *
     * @param firstLoop the loop of the first barrier
     */
    static ReadBarrier onAllLoops(
            TermBarrier first, EventLoop firstLoop, EventLoops loops, PeerAddresses addresses, CloseStack closing) {
        List<PerLoopBarrier.Member> members = new ArrayList<>();
        members.add(new PerLoopBarrier.Member(firstLoop, first));
        for (EventExecutor executor : loops.group()) {
            if (!executor.equals(firstLoop)) {
                EventLoop loop = (EventLoop) executor;
                GrpcPeerConfirmations peers = closing.add(new GrpcPeerConfirmations(loops, loop, addresses));
                members.add(new PerLoopBarrier.Member(loop, first.onLoop(loop, peers)));
            }
        }
        return closing.add(new PerLoopBarrier(members));
    }
}
