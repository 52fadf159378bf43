package io.ringkv.manager.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.command.operation.StartOperation;
import io.ringkv.rpc.CancelOperation;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.MaintainServer;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.PauseOperations;
import io.ringkv.rpc.RemoveServer;
import org.junit.jupiter.api.Test;

class AdminHandlerTest extends AdminHandlerFixture {
    @Test
    void findsServersByLabelAndById() {
        assertThat(change(drain("s2", true)).getChanged()).isTrue();
        assertThat(stateOf(2)).isEqualTo(ServerState.DRAINING);
        assertThat(change(drain(Clusters.server(2).toString(), false)).getChanged())
                .isTrue();
        assertThat(stateOf(2)).isEqualTo(ServerState.ACTIVE);
        assertRefused(drain("s9", true), ErrorCode.SERVER_NOT_FOUND);
    }

    @Test
    void aChangeThatIsAskedForTwiceIsMadeOnce() {
        assertThat(change(drain("s2", true)).getChanged()).isTrue();
        long ringEpoch = log.state().ringEpoch();

        ChangeReply again = change(drain("s2", true));

        assertThat(again.getChanged()).isFalse();
        assertThat(again.getRingEpoch()).isEqualTo(ringEpoch);
    }

    @Test
    void onlyTheLeaderOfTheRightClusterAnswers() {
        assertThat(failure(handler.change(drain("s2", true).build(), null)))
                .extracting(RingKvException::code)
                .isEqualTo(ErrorCode.NOT_MANAGER_LEADER);
        assertRefused(
                drain("s2", true).setClusterId(ByteString.copyFromUtf8("another cluster!")), ErrorCode.WRONG_CLUSTER);
        assertRefused(ChangeRequest.newBuilder(), ErrorCode.OPERATION_UNSUPPORTED);
        assertRefused(factor(0), ErrorCode.INVALID_ARGUMENT);
    }

    @Test
    void aPlanForAnotherEpochIsRefused() {
        assertRefused(drain("s2", true).setExpectedRingEpoch(1), ErrorCode.PLAN_STALE);
        assertThat(change(drain("s2", true).setExpectedRingEpoch(log.state().ringEpoch()))
                        .getChanged())
                .isTrue();
    }

    @Test
    void saysWhatAnEvenNumberOfReplicasGains() {
        assertThat(change(factor(4)).getNoticesList())
                .singleElement()
                .asString()
                .startsWith(
                        "An even replication factor adds no fault tolerance: 4 replicas survive the loss of 1, as 3 do");
        assertThat(change(factor(1)).getNoticesList())
                .singleElement()
                .asString()
                .contains("losing its data");
        assertThat(change(factor(3)).getNoticesList()).isEmpty();
    }

    @Test
    void maintenanceIsOverWhenItsTimeIsCounted() {
        change(ChangeRequest.newBuilder()
                .setMaintainServer(MaintainServer.newBuilder()
                        .setServer("s1")
                        .setMillis(2_000)
                        .setForce(true)));
        tick(2, 1, 2, 3, 4);
        assertThat(status(1).getMaintenanceLeftMillis()).isBetween(1_000L, 1_500L);

        tick(5, 1, 2, 3, 4);

        assertThat(status(1).hasMaintenanceLeftMillis()).isFalse();
    }

    @Test
    void maintenanceGoesOnWhenAnotherManagerLeads() {
        long total = 600_000;
        change(ChangeRequest.newBuilder()
                .setMaintainServer(MaintainServer.newBuilder()
                        .setServer("s1")
                        .setMillis(total)
                        .setForce(true)));
        long spent = 0;
        int failovers = 0;
        while (status(1).hasMaintenanceLeftMillis()) {
            tick(300, 1, 2, 3, 4);
            spent += 300 * TICK;
            failovers++;
            leadAgain();
            assertThat(spent).as("ends, however often the leader changes").isLessThan(2 * total);
        }

        assertThat(spent)
                .as("each of %s failovers costs at most what was not logged", failovers)
                .isBetween(total, total + failovers * 60_000L + 300 * TICK);
    }

    @Test
    void drainingAServerThatIsDownIsAcceptedAndSaysWhatItMeans() {
        tick(60, 1, 2, 3);
        assertThat(stateOf(4)).isEqualTo(ServerState.DOWN);

        ChangeReply reply = change(drain("s4", true));

        assertThat(reply.getChanged()).isTrue();
        assertThat(reply.getNoticesList())
                .singleElement()
                .asString()
                .startsWith("The server is DOWN: its replicas are rebuilt");
        assertThat(stateOf(4)).isEqualTo(ServerState.DOWN);
    }

    @Test
    void drainingADownServerWithoutReplicasNeedsNoAdvice() {
        propose(Clusters.register(5), 0);
        tick(5, 1, 2, 3, 4, 5);
        tick(60, 1, 2, 3, 4);
        assertThat(stateOf(5)).isEqualTo(ServerState.DOWN);

        assertThat(change(drain("s5", true)).getNoticesList()).isEmpty();
    }

    @Test
    void forceNeedsReplicasThatAreWellNotOnlyServersThatAreThere() {
        tick(60, 1, 2, 3);
        assertThat(stateOf(4)).isEqualTo(ServerState.DOWN);

        RingKvException refusal = assertRefused(
                ChangeRequest.newBuilder()
                        .setRemoveServer(
                                RemoveServer.newBuilder().setServer("s4").setForce(true)),
                ErrorCode.SAFETY_REFUSED);

        assertThat(refusal).hasMessageContaining("no majority of healthy, caught-up replicas");
        assertThat(stateOf(4)).isEqualTo(ServerState.DOWN);
    }

    @Test
    void anOperatorConfirmsWhatTheDetectorDoesNotDare() {
        tick(2, 1, 2, 3, 4);
        assertRefused(confirm("s4"), ErrorCode.SAFETY_REFUSED);

        tick(25, 1);
        assertThat(stateOf(4)).isEqualTo(ServerState.ACTIVE);
        assertThat(status(4).getHeld()).isTrue();
        assertThat(controller.notices()).anyMatch(notice -> notice.contains("ringkv server confirm-down"));

        assertThat(change(confirm("s4")).getChanged()).isTrue();
        assertThat(stateOf(4)).isEqualTo(ServerState.DOWN);
        assertThat(change(confirm("s4")).getChanged()).isFalse();
        assertRefused(confirm("s1"), ErrorCode.SAFETY_REFUSED);
    }

    @Test
    void operationsAreListedPausedAndCancelled() {
        tick(2, 1, 2, 3, 4);
        propose(
                new StartOperation(new OperationOrder(
                        OperationKind.MOVE_REPLICA,
                        new ShardId(1),
                        Clusters.server(2),
                        Clusters.server(1),
                        "to see it listed",
                        Requester.OPERATOR)),
                0);
        controller.stateChanged(log.state());

        OperationStatus running = operations(0).getOperations(0);
        assertThat(running.getReason()).isEqualTo("to see it listed");
        assertThat(running.getSource()).isEqualTo(2);
        assertThat(running.getStepsTotal()).isEqualTo(8);
        assertThat(operations(running.getNumber()).getOperationsList()).containsExactly(running);
        assertThatThrownBy(() -> operations(77)).hasMessageContaining("There is no operation 77");
        assertRefused(
                ChangeRequest.newBuilder()
                        .setRemoveServer(RemoveServer.newBuilder().setServer("s1")),
                ErrorCode.SAFETY_REFUSED);

        assertThat(change(ChangeRequest.newBuilder()
                                .setPauseOperations(PauseOperations.newBuilder().setPaused(true)))
                        .getChanged())
                .isTrue();
        assertThat(operations(0).getPaused()).isTrue();
        ChangeRequest.Builder cancel = ChangeRequest.newBuilder()
                .setCancelOperation(CancelOperation.newBuilder().setNumber(running.getNumber()));
        assertThat(change(cancel).getChanged()).isTrue();
        assertThat(operations(running.getNumber()).getOperations(0).getStatus()).isIn("CANCELLED", "UNDOING");
        assertRefused(
                ChangeRequest.newBuilder()
                        .setCancelOperation(CancelOperation.newBuilder().setNumber(77)),
                ErrorCode.NOT_FOUND);
    }
}
