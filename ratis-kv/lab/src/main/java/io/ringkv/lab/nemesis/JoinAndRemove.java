package io.ringkv.lab.nemesis;

import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.RemoveServer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Adds a new server, and later drains and permanently removes it. */
final class JoinAndRemove implements FaultAction {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final ProcessCluster cluster;
    private final Members members;
    private final String server;
    private final BooleanSupplier ended;
    private boolean joined;

    JoinAndRemove(ProcessCluster cluster, Members members, int number, BooleanSupplier ended) {
        this.cluster = cluster;
        this.members = members;
        this.server = (members.areNodes() ? "n" : "s") + number;
        this.ended = ended;
    }

    @Override
    public List<String> words() {
        return List.of("join", server);
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        cluster.command(List.of("start", server));
        joined = true;
    }

    /** The server stays if the load has ended, or if it did not join in time. */
    @Override
    public void undo() throws IOException, InterruptedException {
        if (ended.getAsBoolean() || !joined) {
            return;
        }
        members.change(ChangeRequest.newBuilder()
                .setDrainServer(DrainServer.newBuilder().setServer(server).setOn(true))
                .build());
        if (members.await(() -> members.isEmpty(server), TIMEOUT, ended)) {
            members.change(ChangeRequest.newBuilder()
                    .setRemoveServer(RemoveServer.newBuilder().setServer(server))
                    .build());
        }
    }
}
