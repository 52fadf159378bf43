package io.ringkv.testing.recovery;

import com.google.common.base.Throwables;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.Splits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Chooses the steps of one seed: rounds of ordinary work, backups, mistakes, incidents and attempts to recover. */
final class Story {
    private static final int ROUNDS = 4;
    private static final List<Integer> IDLE_MINUTES = List.of(6, 6, 6, 12, 18, 72);
    private static final List<Integer> DOWN_MINUTES = List.of(0, 6, 6, 12, 3 * 24 * 60);

    private final Run run;
    private final Applications applications;
    private final Tenants tenants;
    private final Undos undos;
    private final Backups backups;
    private final Restores restores;
    private @Nullable Model coldCopy;

    private Story(Run run) {
        this.run = run;
        this.tenants = new Tenants(run);
        this.applications = new Applications(run, tenants);
        this.undos = new Undos(run, applications);
        this.backups = new Backups(run);
        this.restores = new Restores(run, applications);
    }

    static Report play(long seed, Path directory) throws IOException {
        Report report = new Report(seed);
        SplittableRandom random = new SplittableRandom(seed);
        int nodes = random.nextInt(8) == 0 ? 3 : 1;
        int shards = 1 + random.nextInt(nodes == 1 ? 3 : 2);
        Instant start = Instant.now().plus(Duration.ofDays(365L * 10 * random.nextInt(3)));
        report.step(nodes + " nodes with " + shards + " shards start at " + start);
        try (Site site =
                new Site(directory, EmbeddedClusterOptions.ofNodes(nodes).withShards(shards), start)) {
            new Story(new Run(site, directory, random, report)).play();
        } catch (Run.Diverged reported) {
            report.step("The run ends here.");
        } catch (RuntimeException e) {
            report.broken(Guarantee.NO_FAILURE_WITHOUT_CAUSE, Throwables.getStackTraceAsString(e));
        } finally {
            DurableFiles.deleteTree(directory);
        }
        return report;
    }

    private void play() {
        try (RunningFollow follow = run.chance(50) ? new RunningFollow(run) : null) {
            applications.work(25);
            for (int round = 0; round < ROUNDS; round++) {
                playRound();
                if (follow != null && round % 2 == 1) {
                    follow.awaitModel();
                }
            }
        }
        maybe(
                15,
                () -> backups.anySource()
                        .ifPresent(source -> restores.cluster(source, run.directory.resolve("restored"))));
    }

    private void playRound() {
        maybe(35, () -> tenants.mirror(applications));
        maybe(50, this::save);
        applications.work(run.random.nextInt(15));
        maybe(70, () -> undos.deletePrefix(run.anyPrefix()));
        applications.work(run.random.nextInt(6));
        maybe(80, this::incident);
        applications.work(run.random.nextInt(6));
        maybe(25, this::save);
        maybe(15, undos::list);
        maybe(25, backups::checkAge);
        if (run.site.disk() != Site.Disk.ROOMY) {
            setDisk(Site.Disk.ROOMY);
        }
        run.awaitModel();
        maybe(60, undos::undoById);
        maybe(30, undos::undoSince);
        maybe(50, () -> backups.anySource().ifPresent(source -> restores.prefix(source, run.anyPrefix())));
        maybe(50, () -> backups.anySource().ifPresent(restores::keyspace));
    }

    private void maybe(int percent, Runnable step) {
        if (run.chance(percent)) {
            step.run();
        }
    }

    private void save() {
        if (run.chance(20)) {
            backups.create();
        } else {
            backups.follow(false);
        }
    }

    private void incident() {
        if (coldCopy != null && run.chance(50)) {
            returnTo(coldCopy);
            return;
        }
        Runnable election = run.site.nodes().size() > 1 ? this::replaceLeader : this::idle;
        run.any(List.of(
                        this::idle,
                        this::idle,
                        this::restart,
                        this::restart,
                        election,
                        election,
                        this::split,
                        this::fillDisk,
                        this::exceedRoom,
                        this::spoilArchive,
                        this::wrongClock))
                .run();
    }

    private void idle() {
        int minutes = run.any(IDLE_MINUTES);
        run.step("the cluster idles for " + minutes + "m");
        applications.awaitPinOfSnapshot();
        run.site.idle(Duration.ofMinutes(minutes));
        run.minute += minutes;
        run.model.run(minutes);
        run.awaitModel();
    }

    private void restart() {
        int minutes = run.any(DOWN_MINUTES);
        boolean copies = run.chance(70);
        run.step("all nodes are down for " + minutes + "m" + (copies ? ", and a cold copy is taken" : ""));
        run.site.restart(Duration.ofMinutes(minutes), copies ? run.directory.resolve("cold-copy") : null);
        run.minute += minutes;
        coldCopy = copies ? run.model.copy() : coldCopy;
        run.awaitModel();
    }

    /**
     * The applications then write little or much, so that the revisions stay behind those of the archive or pass them.
     */
    private void returnTo(Model copy) {
        maybe(70, () -> backups.follow(false));
        run.step("the cluster returns to the cold copy");
        run.site.returnTo(run.directory.resolve("cold-copy"));
        run.model = copy;
        run.hasReturnedToCopy = true;
        coldCopy = null;
        applications.restart();
        run.awaitModel();
        applications.work(run.any(List.of(3, 60, 60)));
        backups.follow(false);
    }

    private void replaceLeader() {
        String key = run.any(Run.PREFIXES);
        run.step("the leader of " + key + " is killed and returns");
        run.site.replaceLeader(key);
    }

    private void split() {
        int shard =
                run.any(run.site.client().blocking().shardMap().shards()).id().value();
        run.step("shard " + shard + " is split");
        Splits.split(run.site.client(), shard);
    }

    private void fillDisk() {
        setDisk(Site.Disk.FULL);
        maybe(70, () -> undos.deletePrefix(run.anyPrefix()));
        maybe(50, this::save);
    }

    /** Restores, deletes and undoes more than the history holds. */
    private void exceedRoom() {
        String prefix = Run.PREFIXES.get(0);
        applications.putLarge(prefix, Site.LARGE_BYTES);
        backups.follow(false);
        applications.putLarge(prefix, Site.LARGE_BYTES);
        // What is not flushed counts as used, and would fill the small disk.
        run.requireSuccess(run.command("compact"));
        setDisk(Site.Disk.SMALL);
        restores.prefix(backups.newestPoint(), prefix);
        undos.deletePrefix(prefix);
        setDisk(Site.Disk.ROOMY);
        undos.undoById();
    }

    private void spoilArchive() {
        backups.follow(false);
        applications.work(5);
        try {
            if (run.chance(60)) {
                backups.followAfterDamage();
            } else {
                backups.followOnFullDisk();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void setDisk(Site.Disk disk) {
        run.step("the disks are " + disk);
        if (disk == Site.Disk.ROOMY && run.site.disk() == Site.Disk.FULL) {
            run.historyRiskMinute = run.minute;
        } else {
            run.riskHistory();
        }
        run.site.setDisk(disk);
    }

    /** A wrong clock that two other nodes outvote stays wrong. */
    private void wrongClock() {
        String machine = run.chance(60) ? Site.HOST : run.any(run.site.nodes());
        int days = run.any(List.of(30, 30, -30));
        boolean isOutvoted = !machine.equals(Site.HOST) && run.site.nodes().size() > 1;
        if (!backups.hasPoints()) {
            backups.follow(false);
        }
        run.step("the clock of " + machine + " is off by " + days + " days");
        run.site.setClockError(machine, Duration.ofDays(days));
        if (!machine.equals(Site.HOST) && !isOutvoted) {
            run.riskHistory();
        }
        backups.follow(true);
        if (!isOutvoted) {
            run.step("the clock of " + machine + " is right again");
            run.site.setClockError(machine, Duration.ZERO);
            maybe(50, this::idle);
            backups.checkAge();
        }
    }
}
