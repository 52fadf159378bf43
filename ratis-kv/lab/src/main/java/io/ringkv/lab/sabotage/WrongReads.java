package io.ringkv.lab.sabotage;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.lab.sabotage.hook.ForwardingReader;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Sabotages that return stale or incomplete reads. */
final class WrongReads {
    private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(5);

    private WrongReads() {}

    /** Any replica serves reads from its local state. */
    static ServerParts withoutBarrier() {
        return behind(real -> new BarrierAround(real) {
            @Override
            public void confirm(ShardReplica replica, Waiter waiter) {
                waiter.serve();
            }
        });
    }

    /**
     * A read is content with the answer of a round that began up to 5 s before it: a lease that outlasts the
     * leadership.
     */
    static ServerParts withEarlierRound() {
        return behind(real -> new BarrierAround(real) {
            private final Map<GroupId, Long> rounds = new ConcurrentHashMap<>();

            @Override
            public void confirm(ShardReplica replica, Waiter waiter) {
                long now = System.nanoTime();
                Long round = rounds.get(replica.group());
                if (round != null && now - round < ROUND_NANOS) {
                    waiter.serve();
                    return;
                }
                super.confirm(replica, new Waiter() {
                    @Override
                    public void serve() {
                        rounds.put(replica.group(), now);
                        waiter.serve();
                    }

                    @Override
                    public void refuse(ErrorCode code, @Nullable ServerId leader) {
                        waiter.refuse(code, leader);
                    }
                });
            }
        });
    }

    private static ServerParts behind(UnaryOperator<ReadBarrier> around) {
        return new ServerParts() {
            @Override
            public ReadBarrier barrier(ReadBarrier barrier) {
                return around.apply(barrier);
            }
        };
    }

    private abstract static class BarrierAround implements ReadBarrier {
        private final ReadBarrier real;

        BarrierAround(ReadBarrier real) {
            this.real = real;
        }

        @Override
        public void confirm(ShardReplica replica, Waiter waiter) {
            real.confirm(replica, waiter);
        }

        @Override
        public void close() {
            real.close();
        }
    }

    /** A scan that has more than one page on a shard leaves out the second. */
    static ShardReader withoutSecondPage(ShardReader real) {
        return new ForwardingReader(real) {
            @Override
            @SuppressWarnings("NullAway") // the last page has no next; NullAway does not see that in a class file
            public ScanPage scan(ScanRange range) {
                ScanPage page = real.scan(range);
                byte[] next = page.next();
                if (next == null) {
                    return page;
                }
                ScanPage skipped =
                        real.scan(new ScanRange(next, range.end(), range.limit(), range.byteLimit(), range.keysOnly()));
                return new ScanPage(page.records(), skipped.next(), page.revision());
            }
        };
    }
}
