package io.ringkv.lab.sabotage;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.lab.sabotage.hook.ForwardingEngine;
import io.ringkv.lab.sabotage.hook.ForwardingHost;
import io.ringkv.lab.sabotage.hook.ForwardingReader;
import io.ringkv.lab.sabotage.hook.ForwardingReplica;
import io.ringkv.lab.sabotage.hook.SnapshotEdit;
import io.ringkv.rpc.CreateReplica;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.Instruction;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.query.QueryResult;
import io.ringkv.store.query.SplitQueries;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.split.ChildCopy;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sabotages that break one rule of a split. */
final class WrongSplits {
    private WrongSplits() {}

    /** The parts that a split should wait for are lost instead. */
    static EntryRule withoutDraining(ShardReader reader) {
        return (place, to) -> {
            EntryRule.copy(place.operation(), to);
            if (place.operation().type() == Opcode.HOLD) {
                FinishOp.Builder all = FinishOp.newBuilder();
                reader.summary()
                        .transactions()
                        .parts()
                        .forEach(part -> all.addPartsBuilder().setId(part.id()));
                byte[] body = all.build().toByteArray();
                to.add(Opcode.ABORT, body, 0, body.length);
            }
        };
    }

    /** A child is created like one of the first shards. */
    static ServerParts withEmptyChild() {
        return new ServerParts() {
            @Override
            public ReplicaHost instructed(ReplicaHost replicas, Supplier<Optional<ShardMap>> maps) {
                return new ForwardingHost(replicas) {
                    @Override
                    public void obey(long managerTerm, Instruction told) {
                        if (!told.hasCreateChild()) {
                            real.obey(managerTerm, told);
                            return;
                        }
                        maps.get()
                                .map(map -> map.shard(new ShardId(told.getShard())))
                                .ifPresent(child -> real.obey(managerTerm, creation(told, child)));
                    }
                };
            }
        };
    }

    private static Instruction creation(Instruction told, ShardRecord child) {
        return told.toBuilder()
                .setCreate(CreateReplica.newBuilder()
                        .setRange(ShardMapMessages.toMessage(child.range()))
                        .setRangeEpoch(child.rangeEpoch())
                        .setLevel(FeatureLevel.HIGHEST)
                        .addAllVoters(told.getCreateChild().getVotersList()))
                .build();
    }

    /** The copy for a child lacks the first key of each slice, as if a purge had overtaken it unnoticed. */
    static ShardReader withOvertakenCopy(ShardReader real) {
        return new ForwardingReader(real) {
            @Override
            @SuppressWarnings("unchecked") // a Slice replaces a Slice
            public <T> T queryUnchanging(Function<ShardView, T> query) {
                T result = super.queryUnchanging(query);
                return result instanceof SplitQueries.Slice slice
                                && !slice.records().isEmpty()
                                && slice.records().get(0).getKey()[0] == InternalKey.DATA
                        ? (T) new SplitQueries.Slice(
                                slice.records().subList(1, slice.records().size()), slice.next())
                        : result;
            }
        };
    }

    /** A child does not continue from its parent's revision. */
    static ShardEngine withChildFromZero(ShardEngine real) {
        ShardEngine editing = SnapshotEdit.onLoading(real, SnapshotEdit.Contents::fromRevisionZero);
        return new ForwardingEngine(real) {
            @Override
            public void load(SnapshotFile snapshot) throws IOException, EngineFailedException {
                (snapshot.position().equals(ChildCopy.POSITION) ? editing : real).load(snapshot);
            }
        };
    }

    /** A shard passes for one of the range epoch in the server's shard map, which is the one that clients send. */
    static ServerParts withoutEpochCheck() {
        return new ServerParts() {
            private volatile Supplier<Optional<ShardMap>> known = Optional::empty;

            @Override
            public ReplicaHost instructed(ReplicaHost replicas, Supplier<Optional<ShardMap>> maps) {
                known = maps;
                return replicas;
            }

            @Override
            public ReplicaHost replicas(ReplicaHost replicas) {
                return ForwardingReplica.around(replicas, replica -> new ForwardingReplica(replica) {
                    @Override
                    public ShardReader reader() {
                        return known.get()
                                .map(map -> map.shard(shard()))
                                .map(record -> withEpoch(real.reader(), record.rangeEpoch()))
                                .orElseGet(real::reader);
                    }
                });
            }
        };
    }

    private static ShardReader withEpoch(ShardReader real, long rangeEpoch) {
        return new ForwardingReader(real) {
            @Override
            public @Nullable ShardMeta meta() {
                ShardMeta meta = super.meta();
                return meta == null ? null : meta.withRange(meta.range(), rangeEpoch);
            }
        };
    }

    /**
     * Only RETAIN, with which a watch starts, checks the range. A parent goes on reporting progress for its child's
     * half.
     */
    static ShardReader withoutRangeCheckOfPages(ShardReader real) {
        return new ForwardingReader(real) {
            @Override
            public <T> T query(Function<ShardView, T> query) {
                T result = super.query(query);
                return result instanceof QueryResult page && page.code() == ErrorCode.RANGE_CHANGED
                        ? super.query(view -> query.apply(new WholeRing(view)))
                        : result;
            }

            /* Leaves all queries to {@link #query}. */
            @Override
            public <T> @Nullable T queryHeap(Function<ShardView, T> query) {
                return null;
            }
        };
    }

    private record WholeRing(ShardView real) implements ShardView {
        @Override
        public ShardMeta meta() {
            return real.meta().withRange(TokenRange.fullCircle(), real.meta().rangeEpoch());
        }

        @Override
        public ShardSummary summary() {
            return real.summary();
        }

        @Override
        public byte @Nullable [] record(byte[] key) {
            return real.record(key);
        }

        @Override
        public StoreCursor reverseCursor(byte[] from, byte[] end) {
            return real.reverseCursor(from, end);
        }

        @Override
        public StoreCursor cursor(byte[] from, byte @Nullable [] end) {
            return real.cursor(from, end);
        }
    }
}
