package io.ringkv.lab.nemesis;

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
 * Instructions arrive when they would do most harm: that to add a voter after its move was cancelled ({@code cancelled}), or
 * that to delete a replica after the server has got it back ({@code returned}). Where the cluster does not get so far, for want
 * of servers or of time, all earlier instructions arrive again all the same.
 */
final class LateInstructions implements FaultAction {
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    /** In which a server that reports is told what there is to do. */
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
        members.await(() -> !movesAt(Set.of("ADD")).isEmpty(), PATIENCE, ended);
        letPass(HEARTBEATS);
        drain.undo();
        for (long number : movesAt(Set.of("ADD"))) {
            members.tryChange(ChangeRequest.newBuilder()
                    .setCancelOperation(CancelOperation.newBuilder().setNumber(number))
                    .build());
        }
        members.await(() -> movesAt(Set.of("UNDO_FENCE", "UNDO_SETTLE")).isEmpty(), PATIENCE, ended);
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
        members.await(() -> members.isEmpty(server), PATIENCE, ended);
        gone.removeAll(members.shardsOf(server));
        drain.undo();
        members.await(
                () -> gone.isEmpty() || members.shardsOf(server).stream().anyMatch(gone::contains), PATIENCE, ended);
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
