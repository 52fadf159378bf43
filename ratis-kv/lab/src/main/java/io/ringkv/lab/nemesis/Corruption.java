package io.ringkv.lab.nemesis;

import io.ringkv.lab.damage.Damage;
import io.ringkv.lab.schedule.Fault;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Damages a file of a stopped server or manager. The member must either repair it from its peers or refuse to start; in
 * that case it is replaced by an empty member.
 */
final class Corruption implements FaultAction {
    private static final String REFUSED_AFTER_SECONDS = "40";

    private final ProcessCluster cluster;
    private final Rejoin rejoin;
    private final String member;
    private final Fault fault;
    private boolean startTried;
    private boolean started;

    Corruption(ProcessCluster cluster, Rejoin rejoin, String member, Fault fault) {
        this.cluster = cluster;
        this.rejoin = rejoin;
        this.member = member;
        this.fault = fault;
    }

    @Override
    public List<String> words() {
        return List.of(fault.variant(), member);
    }

    @Override
    public boolean awaitPermission() throws IOException, InterruptedException {
        return rejoin.mayDestroy(member);
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        cluster.command(List.of("kill", member));
        Path data = cluster.data(member);
        SplittableRandom random = new SplittableRandom(fault.choice());
        Path file = Damage.choose(data, random);
        String where = file == null ? "no file" : Damage.named(fault.variant()).apply(file, random);
        cluster.note("damaged on " + member + ": " + fault.variant() + " " + where + " of "
                + (file == null ? data : data.relativize(file)));
        start();
    }

    private void start() throws IOException, InterruptedException {
        started = cluster.tryCommand(List.of("start", member, "--timeout", REFUSED_AFTER_SECONDS));
        startTried = true;
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        if (!startTried) {
            start();
        }
        if (started) {
            rejoin.awaitHealthy();
            return;
        }
        cluster.note(member + " refuses to start with the damaged file; it is wiped and rejoins empty");
        cluster.tryCommand(List.of("kill", member));
        cluster.command(List.of("wipe", member));
        rejoin.perform(member);
    }
}
