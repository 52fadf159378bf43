package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Fills a disk for some time. A process that cannot write its log exits, and is restarted once space is freed. */
final class DiskFull implements FaultAction {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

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
        members.await(this::isBack, TIMEOUT, () -> false);
    }

    /** The process may be about to end while it still runs. */
    private boolean isBack() throws IOException, InterruptedException {
        cluster.command(List.of("start", member));
        return members.problem() == null;
    }
}
