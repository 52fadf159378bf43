package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A disk is full for some time. A process whose log cannot be written ends; it is started again when room is back. */
final class DiskFull implements FaultAction {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final ProcessCluster cluster;
    private final Members members;
    private final String member;
    private final String percent;

    DiskFull(ProcessCluster cluster, Members members, String member, String percent) {
        this.cluster = cluster;
        this.members = members;
        this.member = member;
        this.percent = percent;
    }

    @Override
    public List<String> words() {
        return List.of(percent, member);
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        cluster.command(List.of("fill", percent, member));
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        cluster.command(List.of("free", member));
        members.await(this::isBack, PATIENCE, () -> false);
    }

    /** The process may be about to end while it still runs. */
    private boolean isBack() throws IOException, InterruptedException {
        cluster.command(List.of("start", member));
        return members.problem() == null;
    }
}
