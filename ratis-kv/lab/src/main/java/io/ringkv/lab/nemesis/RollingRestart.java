package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Restarts the servers one after the other, waiting after each until the cluster is healthy. */
final class RollingRestart implements FaultAction {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ProcessCluster cluster;
    private final Members members;
    private final BooleanSupplier ended;

    RollingRestart(ProcessCluster cluster, Members members, BooleanSupplier ended) {
        this.cluster = cluster;
        this.members = members;
        this.ended = ended;
    }

    @Override
    public List<String> words() {
        return members.servers();
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        for (String server : members.servers()) {
            if (ended.getAsBoolean()) {
                return;
            }
            cluster.command(List.of("stop", server));
            cluster.command(List.of("start", server));
            members.awaitHealthy(TIMEOUT, ended);
        }
    }

    /** One may have been stopped, and its start have failed. */
    @Override
    public void undo() throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(List.of("start"));
        all.addAll(members.servers());
        cluster.command(all);
    }
}
