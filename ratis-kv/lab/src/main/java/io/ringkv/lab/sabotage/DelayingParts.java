package io.ringkv.lab.sabotage;

import com.google.protobuf.ByteString;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.lab.nemesis.Delivery;
import io.ringkv.lab.sabotage.hook.ForwardingHost;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.budget.EngineServices;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Wraps a server, sabotaged or not, so that the manager's instructions can reach it late and more than once. This is
 * not a bug: a server must tolerate it, because a thread or process may stall anywhere between an instruction and its
 * effect.
 */
public final class DelayingParts implements ServerParts {
    private final ServerParts server;
    private final Supplier<Delivery> delivery;

    /**
     * @param server the parts to wrap
     * @param delivery is queried before each heartbeat
     */
    public DelayingParts(ServerParts server, Supplier<Delivery> delivery) {
        this.server = server;
        this.delivery = delivery;
    }

    @Override
    public ShardEngines engines(EngineServices services) {
        return server.engines(services);
    }

    @Override
    public ReadBarrier barrier(ReadBarrier barrier) {
        return server.barrier(barrier);
    }

    @Override
    public ReplicaHost replicas(ReplicaHost replicas) {
        return server.replicas(replicas);
    }

    @Override
    public ReplicaHost instructed(ReplicaHost replicas, Supplier<Optional<ShardMap>> maps) {
        return new Host(server.instructed(replicas, maps), delivery);
    }

    private record Told(long managerTerm, Instruction instruction) {}

    /** Belongs to the thread of the server's agent. */
    private static final class Host extends ForwardingHost {
        /** Of each group: what a leader is told in two moves. */
        private static final int REMEMBERED_MAX = 8;

        private final Supplier<Delivery> delivery;
        private final Map<ByteString, List<Told>> byGroup = new LinkedHashMap<>();
        private Delivery present = Delivery.PROMPT;
        private int turn;

        Host(ReplicaHost real, Supplier<Delivery> delivery) {
            super(real);
            this.delivery = delivery;
        }

        @Override
        public void obey(long managerTerm, Instruction instruction) {
            Told told = new Told(managerTerm, instruction);
            // A late transfer is obeyed, and does no harm; repeated without end it would leave no leader to test.
            if (!instruction.hasTransferLeader()) {
                List<Told> remembered = byGroup.computeIfAbsent(instruction.getGroupId(), group -> new ArrayList<>());
                remembered.remove(told);
                remembered.add(0, told);
                if (remembered.size() > REMEMBERED_MAX) {
                    remembered.remove(REMEMBERED_MAX);
                }
            }
            deliver(told);
        }

        /**
         * One earlier instruction per group and heartbeat, newest first: a server drops what comes while it obeys
         * another.
         */
        @Override
        public List<ReplicaReport> reports() {
            present = delivery.get();
            if (present.repeats()) {
                byGroup.values().forEach(remembered -> deliver(remembered.get(turn % remembered.size())));
                turn++;
            } else {
                turn = 0;
            }
            return real.reports();
        }

        private void deliver(Told told) {
            if (!present.holds(told.instruction())) {
                real.obey(told.managerTerm(), told.instruction());
            }
        }
    }
}
