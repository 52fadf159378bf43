package io.ringkv.lab.workload;

import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import java.util.List;
import java.util.SplittableRandom;

/** A workload in which the callers compete for a few locks, each as one {@link LockHolder} after another. */
public final class LockWorkload implements Workload {
    private static final int CALLERS_PER_LOCK = 3;

    private final KeySpace space;
    private final List<String> locks;

    /** @param keys the names of which the locks take the first few */
    public LockWorkload(KeySpace space, List<String> keys, int callers) {
        this.space = space;
        locks = List.copyOf(keys.subList(0, Math.min(keys.size(), 1 + (callers - 1) / CALLERS_PER_LOCK)));
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        return new Operator() {
            private int holders;
            private LockHolder holder = newHolder();

            @Override
            public WorkloadCall next() {
                if (holder.isFinished()) {
                    holder = newHolder();
                }
                return holder.next();
            }

            private LockHolder newHolder() {
                int lock = random.nextInt(locks.size());
                // The guarded key of every third lock is on the lock's own shard, which takes no two-phase commit.
                String guarded = locks.get(lock) + (lock % 3 == 1 ? ".guarded" : "-guarded");
                holders++;
                return new LockHolder(
                        space, "h" + number + "-" + holders, locks.get(lock), guarded, number % 2 == 0, random);
            }
        };
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return List.of();
    }
}
