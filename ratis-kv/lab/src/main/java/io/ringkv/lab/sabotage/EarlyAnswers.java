package io.ringkv.lab.sabotage;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.Opcode;
import io.ringkv.lab.sabotage.hook.ForwardingHost;
import io.ringkv.lab.sabotage.hook.ForwardingReplica;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.engine.EntryOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A sabotaged server that acknowledges writes as soon as it has submitted them to its replica, before they commit. */
final class EarlyAnswers implements ServerParts {
    @Override
    public ReplicaHost replicas(ReplicaHost replicas) {
        return new Host(replicas);
    }

    private static final class Host extends ForwardingHost {
        Host(ReplicaHost real) {
            super(real);
        }

        private static @Nullable ShardReplica around(@Nullable ShardReplica replica) {
            return replica == null ? null : new Replica(replica);
        }

        @Override
        public @Nullable ShardReplica replica(ShardId shard) {
            return around(real.replica(shard));
        }

        @Override
        public @Nullable ShardReplica replica(GroupId group) {
            return around(real.replica(group));
        }

        @Override
        public List<ShardReplica> replicas() {
            return real.replicas().stream().<ShardReplica>map(Replica::new).toList();
        }
    }

    private static final class Replica extends ForwardingReplica {
        Replica(ShardReplica real) {
            super(real);
        }

        @Override
        public CompletionStage<EntryOutcome> submit(byte[] entry) {
            CompletionStage<EntryOutcome> committed = real.submit(entry);
            EntryOutcome guessed = guess(entry);
            return guessed == null || committed.toCompletableFuture().isCompletedExceptionally()
                    ? committed
                    : CompletableFuture.completedFuture(guessed);
        }

        /** What an entry will come to, if it has nothing but changes that cannot be refused; else null. */
        private @Nullable EntryOutcome guess(byte[] bytes) {
            ShardMeta meta = real.reader().meta();
            if (meta == null) {
                return null;
            }
            try {
                LogEntry entry = LogEntry.parse(bytes);
                List<OperationOutcome> outcomes = new ArrayList<>();
                OperationCursor operation = entry.operations();
                while (operation.next()) {
                    if (operation.type() != Opcode.PUT || operation.opening()) {
                        return null;
                    }
                    long revision = meta.revision() + 1 + outcomes.size();
                    outcomes.add(new OperationOutcome(ErrorCode.OK, revision, 1, 0, null, operation.session(), false));
                }
                return new EntryOutcome(Position.NONE, meta.revision() + outcomes.size(), outcomes);
            } catch (EntryFormatException e) {
                return null;
            }
        }
    }
}
