package io.ringkv.lab.sabotage;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.engine.ScanPage;
import io.ringkv.server.engine.ScanRange;
import io.ringkv.server.engine.ShardEngine;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.engine.ShardView;
import io.ringkv.server.engine.StoredRecord;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardSummary;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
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

    /** A read is content with the answer of a round that began up to 5 s before it: a lease that outlasts the leadership. */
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
    static ShardEngine withoutSecondPage(ShardEngine real) {
        ShardReader reader = new PageSkipper(real.reader());
        return new ForwardingEngine(real) {
            @Override
            public ShardReader reader() {
                return reader;
            }
        };
    }

    private record PageSkipper(ShardReader real) implements ShardReader {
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

        @Override
        public @Nullable StoredRecord get(byte[] key) {
            return real.get(key);
        }

        @Override
        public @Nullable List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit) {
            return real.multiGet(keys, byteLimit);
        }

        @Override
        public @Nullable List<@Nullable StoredRecord> multiGetFromHeap(List<byte[]> keys, long byteLimit) {
            return real.multiGetFromHeap(keys, byteLimit);
        }

        @Override
        public @Nullable ShardMeta meta() {
            return real.meta();
        }

        @Override
        public @Nullable ClientId sessionOwner(long session) {
            return real.sessionOwner(session);
        }

        @Override
        public ShardSummary summary() {
            return real.summary();
        }

        @Override
        public <T> T query(Function<ShardView, T> query) {
            return real.query(query);
        }

        @Override
        public long appliedIndex() {
            return real.appliedIndex();
        }
    }
}
