package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes members exit by themselves, then restarts them. A member that did not exit in time is killed first; otherwise
 * it would count as running and could still exit later.
 */
final class ForcedExit implements FaultAction {
    private final ProcessCluster cluster;
    private final List<String> ids;
    private final List<String> command;
    private boolean ended;

    /** @param command makes them end, and fails if they do not */
    ForcedExit(ProcessCluster cluster, List<String> ids, List<String> command) {
        this.cluster = cluster;
        this.ids = List.copyOf(ids);
        this.command = List.copyOf(command);
    }

    @Override
    public List<String> words() {
        return ids;
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        cluster.command(command);
        ended = true;
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        if (!ended) {
            for (String id : ids) {
                // Fails if it has ended.
                cluster.tryCommand(List.of("kill", id));
            }
        }
        List<String> start = new ArrayList<>(List.of("start"));
        start.addAll(ids);
        cluster.command(start);
    }
}
