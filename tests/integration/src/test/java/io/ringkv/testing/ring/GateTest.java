package io.ringkv.testing.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.CleanReplica;
import io.ringkv.rpc.EndSplit;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A shard gets another leader while the gate hides all reports from the managers. */
final class GateTest {
    private static final int SHARD = 4;
    private static final long FORMER_LEADER = 1;
    private static final long NEW_LEADER = 2;

    private final Gate gate = new Gate();

    @Test
    void theNewLeaderGetsTheInstructionThatWasHeldBackFromTheFormer() {
        Instruction endSplit = Instruction.newBuilder()
                .setShard(SHARD)
                .setEndSplit(EndSplit.getDefaultInstance())
                .build();

        holdBackAndChangeLeader(endSplit);

        assertThat(deliver(NEW_LEADER)).containsExactly(endSplit);
        assertThat(deliver(FORMER_LEADER)).isEmpty();
        gate.open();
        assertThat(deliver(NEW_LEADER)).isEmpty();
    }

    @Test
    void theNewLeaderGetsNoInstructionAboutTheReplicaOfAnotherServer() {
        holdBackAndChangeLeader(Instruction.newBuilder()
                .setShard(SHARD)
                .setClean(CleanReplica.getDefaultInstance())
                .build());

        assertThat(deliver(NEW_LEADER)).isEmpty();
    }

    private void holdBackAndChangeLeader(Instruction instruction) {
        report(FORMER_LEADER, 1, true);
        report(NEW_LEADER, 1, false);
        gate.hold((any, hasAddition) -> true);
        assertThat(deliver(FORMER_LEADER, instruction)).isEmpty();
        gate.passInstructionsAndHoldReports();
        report(FORMER_LEADER, 2, false);
        report(NEW_LEADER, 2, true);
    }

    private void report(long server, long term, boolean leads) {
        gate.onItsWay(HeartbeatRequest.newBuilder()
                .setServerId(server)
                .addReplicas(
                        ReplicaReport.newBuilder().setShard(SHARD).setTerm(term).setLeaderReady(leads))
                .build());
    }

    /** The instructions that a server receives when the managers send it these. */
    private List<Instruction> deliver(long server, Instruction... sent) {
        HeartbeatReply reply = HeartbeatReply.newBuilder()
                .setManagerTerm(1)
                .addAllInstructions(List.of(sent))
                .build();
        return gate.onItsWay(server, reply).getInstructionsList();
    }
}
