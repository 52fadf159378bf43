package io.ringkv.lab.sabotage;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.lab.sabotage.hook.ForwardingHost;
import io.ringkv.lab.sabotage.hook.RatisAdmin;
import io.ringkv.rpc.AddVoter;
import io.ringkv.rpc.CleanReplica;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.ReplicaHost;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sabotaged servers that skip one of the rules for adding and removing replicas. The rules have no switch, so the
 * instruction is rewritten to pass the rule, which has the same effect.
 */
final class WrongVoters {
    private WrongVoters() {}

    /** Every change of voters passes for one of the newest fence. */
    static ServerParts withoutFence() {
        return rewriting((told, replica) -> told.hasAddVoter() || told.hasRemoveVoter()
                ? told.toBuilder()
                        .setReplicaEpoch(replica.getReplicaEpoch())
                        .setOperation(replica.getFenceOperation())
                        .build()
                : told);
    }

    /** New replicas begin at the lowest term there is. */
    static ServerParts withoutTermFloor() {
        return rewriting((told, replica) -> told.hasPrepare()
                ? told.toBuilder()
                        .setPrepare(told.getPrepare().toBuilder().setTermFloor(1))
                        .build()
                : told);
    }

    /** An instruction to delete is obeyed, however old it is. */
    static ServerParts withLateDeletion() {
        return rewriting((told, replica) -> told.hasClean() && told.getReplicaEpoch() < replica.getLedgerReplicaEpoch()
                ? deletion(replica, told.getClean().getVotersList())
                : told);
    }

    /** The target of a move comes and its source goes in one request to Ratis. */
    static ServerParts withTwoAtOnce() {
        return around(Swapping::new);
    }

    /** A server deletes the replicas that the first shard map it received does not assign to it. */
    static ServerParts withOldShardMap(String label) {
        return around((host, maps) -> new DeletingByOldMap(host, maps, label));
    }

    private static ServerParts rewriting(BiFunction<Instruction, ReplicaReport, Instruction> rewrite) {
        return around((host, maps) -> new ForwardingHost(host) {
            @Override
            public void obey(long managerTerm, Instruction instruction) {
                real.obey(managerTerm, rewrite.apply(instruction, replicaOf(instruction, real)));
            }
        });
    }

    private static ServerParts around(BiFunction<ReplicaHost, Supplier<Optional<ShardMap>>, ReplicaHost> wrong) {
        return new ServerParts() {
            @Override
            public ReplicaHost instructed(ReplicaHost replicas, Supplier<Optional<ShardMap>> maps) {
                return wrong.apply(replicas, maps);
            }
        };
    }

    private static ReplicaReport replicaOf(Instruction instruction, ReplicaHost host) {
        return host.reports().stream()
                .filter(report -> report.getGroupId().equals(instruction.getGroupId()))
                .findFirst()
                .orElse(ReplicaReport.getDefaultInstance());
    }

    /** Newer than all that the replica knows. */
    private static Instruction deletion(ReplicaReport replica, List<Long> voters) {
        return Instruction.newBuilder()
                .setShard(replica.getShard())
                .setGroupId(replica.getGroupId())
                .setIncarnation(replica.getIncarnation())
                .setReplicaEpoch(replica.getLedgerReplicaEpoch() + 1)
                .setClean(CleanReplica.newBuilder()
                        .addAllVoters(voters)
                        .setConfigurationTerm(replica.getTerm() + 1)
                        .setConfigurationIndex(replica.getConfigurationIndex() + 1))
                .build();
    }

    private static final class Swapping extends ForwardingHost {
        private final Supplier<Optional<ShardMap>> maps;
        private final RatisAdmin ratis = new RatisAdmin();

        Swapping(ReplicaHost real, Supplier<Optional<ShardMap>> maps) {
            super(real);
            this.maps = maps;
        }

        @Override
        public void obey(long managerTerm, Instruction instruction) {
            AddVoter addition = instruction.getAddVoter();
            List<ServerRecord> wanted = maps.get().map(ShardMap::servers).orElse(List.of()).stream()
                    .filter(server -> server.id().value() == addition.getVoter().getServerId()
                            || addition.getExpectedVotersList()
                                    .contains(server.id().value()))
                    .filter(server -> server.state() != ServerState.DRAINING)
                    .toList();
            if (instruction.hasAddVoter() && wanted.size() == addition.getExpectedVotersCount()) {
                ratis.setVoters(real.replica(IdMessages.groupId(instruction.getGroupId())), wanted);
            } else {
                real.obey(managerTerm, instruction);
            }
        }
    }

    private static final class DeletingByOldMap extends ForwardingHost {
        private final Supplier<Optional<ShardMap>> maps;
        private final String label;
        private @Nullable ShardMap first;

        DeletingByOldMap(ReplicaHost real, Supplier<Optional<ShardMap>> maps, String label) {
            super(real);
            this.label = label;
            this.maps = maps;
        }

        @Override
        public List<ReplicaReport> reports() {
            if (first == null) {
                first = maps.get().filter(ShardMap::isComplete).orElse(null);
            }
            List<ReplicaReport> reports = real.reports();
            for (ReplicaReport replica : reports) {
                ShardRecord shard = first == null ? null : first.shard(new ShardId(replica.getShard()));
                if (shard != null && replica.getLedgerState() == LedgerState.LEDGER_STATE_MEMBER && !isNamedBy(shard)) {
                    real.obey(
                            real.managerTerm(),
                            deletion(
                                    replica,
                                    shard.voters().stream().map(ServerId::value).toList()));
                }
            }
            return reports;
        }

        private boolean isNamedBy(ShardRecord shard) {
            return first != null
                    && first.servers().stream()
                            .anyMatch(server -> server.label().equals(label)
                                    && shard.voters().contains(server.id()));
        }
    }
}
