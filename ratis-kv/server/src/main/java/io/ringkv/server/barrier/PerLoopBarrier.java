package io.ringkv.server.barrier;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.server.replica.ShardReplica;
import java.util.List;

/**
 * Passes each read to the barrier of the event loop on which it arrived. A read is then received, confirmed and
 * answered on one thread, and no loop works for the others. Each barrier runs its own rounds, so the argument of
 * {@link TermBarrier} holds for each separately. Thread-safe.
 */
public final class PerLoopBarrier implements ReadBarrier {
    /** A barrier and the event loop to which it is confined. */
    public record Member(EventExecutor loop, ReadBarrier barrier) {}

    private final List<Member> members;

    /** @param members one for each loop; the first also serves threads that are not event loops */
    public PerLoopBarrier(List<Member> members) {
        this.members = List.copyOf(members);
    }

    @Override
    public void confirm(ShardReplica replica, Waiter waiter) {
        ofThisThread().confirm(replica, waiter);
    }

    private ReadBarrier ofThisThread() {
        for (Member member : members) {
            if (member.loop().inEventLoop()) {
                return member.barrier();
            }
        }
        return members.get(0).barrier();
    }

    @Override
    public void close() {
        members.forEach(member -> member.barrier().close());
    }
}
