package io.ringkv.lab.nemesis;

import io.ringkv.lab.schedule.Fault;
import io.ringkv.rpc.CancelOperation;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.OperationStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Delivers the manager's instructions when they are most dangerous: an instruction to add a voter after its move was
 * cancelled ({@code cancelled}), or to delete a replica after the server has got it back ({@code returned}). If the
 * cluster does not get that far, for lack of servers or time, all earlier instructions are still delivered again.
 */
final class LateInstructions implements FaultAction {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    /** Time within which a server's heartbeat is answered with its pending instructions. */
    private static final Duration HEARTBEATS = Duration.ofSeconds(1);

    private final ProcessCluster cluster;
    private final Members members;
    private final String server;
    private final Fault fault;
    private final BooleanSupplier ended;
    private final DrainAndUndrain drain;

    /** @param server whose replicas move */
    LateInstructions(ProcessCluster cluster, Members members, String server, Fault fault, BooleanSupplier ended) {
        this.cluster = cluster;
        this.members = members;
        this.server = server;
        this.fault = fault;
        this.ended = ended;
        this.drain = new DrainAndUndrain(members, server, false);
    }

    @Override
    public List<String> words() {
        return List.of(fault.variant(), server);
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        boolean cancels = fault.variant().equals("cancelled");
        if (members.canSpareAServer()) {
            if (cancels) {
                cancelAdditions();
            } else {
                moveAwayAndBack();
            }
        }
        deliver(cancels ? Delivery.LATE : Delivery.REPEATED);
        letPass(Duration.ofMillis(fault.lengthMillis()));
    }

    private void cancelAdditions() throws IOException, InterruptedException {
        deliver(Delivery.HELD);
        drain.inflict();
        members.await(() -> !movesAt(Set.of("ADD")).isEmpty(), TIMEOUT, ended);
        letPass(HEARTBEATS);
        drain.undo();
        for (long number : movesAt(Set.of("ADD"))) {
            members.tryChange(ChangeRequest.newBuilder()
                    .setCancelOperation(CancelOperation.newBuilder().setNumber(number))
                    .build());
        }
        members.await(() -> movesAt(Set.of("UNDO_FENCE", "UNDO_SETTLE")).isEmpty(), TIMEOUT, ended);
    }

    private List<Long> movesAt(Set<String> steps) {
        return members.operations().stream()
                .filter(operation -> operation.getKind().equals("MOVE_REPLICA") && steps.contains(operation.getStep()))
                .map(OperationStatus::getNumber)
                .toList();
    }

    private void moveAwayAndBack() throws IOException, InterruptedException {
        Set<Integer> gone = new HashSet<>(members.shardsOf(server));
        drain.inflict();
        members.await(() -> members.isEmpty(server), TIMEOUT, ended);
        gone.removeAll(members.shardsOf(server));
        drain.undo();
        members.await(
                () -> gone.isEmpty() || members.shardsOf(server).stream().anyMatch(gone::contains), TIMEOUT, ended);
    }

    private void letPass(Duration time) throws IOException, InterruptedException {
        members.await(() -> false, time, ended);
    }

    private void deliver(Delivery how) throws IOException, InterruptedException {
        cluster.command(List.of("deliver", how.toString(), "servers"));
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        deliver(Delivery.PROMPT);
        drain.undo();
    }
}
