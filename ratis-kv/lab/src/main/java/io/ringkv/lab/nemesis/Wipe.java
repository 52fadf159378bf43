package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.util.List;

/**
 * Deletes a server's data and restarts it under its old name and address. It has forgotten its votes, so the cluster
 * must not accept it as the old server. Once the old server is removed, it joins as a new one.
 */
final class Wipe implements FaultAction {
    private static final String REFUSED_AFTER_SECONDS = "8";

    private final ProcessCluster cluster;
    private final Rejoin rejoin;
    private final String server;
    private boolean wiped;

    Wipe(ProcessCluster cluster, Rejoin rejoin, String server) {
        this.cluster = cluster;
        this.rejoin = rejoin;
        this.server = server;
    }

    @Override
    public List<String> words() {
        return List.of(server);
    }

    @Override
    public boolean awaitPermission() throws IOException, InterruptedException {
        return rejoin.mayDestroy(server);
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        cluster.command(List.of("kill", server));
        cluster.command(List.of("wipe", server));
        wiped = true;
        if (!rejoin.isAutomatic() && cluster.tryCommand(List.of("start", server, "--timeout", REFUSED_AFTER_SECONDS))) {
            throw new IOException(
                    server + " has lost its data and was admitted although its former identity was not removed");
        }
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        if (wiped) {
            rejoin.perform(server);
        } else {
            cluster.command(List.of("start", server));
        }
    }
}
