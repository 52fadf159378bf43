package io.ringkv.lab.nemesis;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.damage.HiddenDamage;
import io.ringkv.lab.run.FaultInjector;
import io.ringkv.lab.run.FaultJournal;
import io.ringkv.lab.run.Recorder;
import io.ringkv.lab.schedule.Fault;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Executes a fault schedule on a cluster of processes. Used by one thread, besides its own. */
public final class Nemesis implements FaultInjector {
    private static final Duration HEALING = Duration.ofSeconds(90);
    /** Longer than a command of the cluster may take. */
    private static final Duration ABORT_TIMEOUT = Duration.ofMinutes(5);

    private static final int TRIES_TO_UNDO = 5;
    private static final long RETRY_MILLIS = 500;
    private static final long POLL_MILLIS = 100;

    private final ProcessCluster cluster;
    private final List<Fault> schedule;
    private final Members members;
    private final FaultActions actions;
    private final HiddenDamage damage;
    private final Consumer<String> progress;
    private final Thread thread = new Thread(this::run, "lab-nemesis");
    private @Nullable Recorder recorder;
    private volatile boolean stop;
    private volatile @Nullable Pending pending;
    private volatile boolean stuck;
    private final List<String> problems = new CopyOnWriteArrayList<>();
    private long healedMillis = -1;

    /** The first fault that was skipped because the cluster was unhealthy; confined to the nemesis thread. */
    private @Nullable Fault skipped;

    private boolean made;
    private boolean callersRetry;
    private long retryMillis = RETRY_MILLIS;

    /** A fault that has begun and is not undone. */
    private record Pending(FaultKind kind, FaultAction action, boolean isTolerated) {
        @Override
        public String toString() {
            return kind + " " + String.join(" ", action.words());
        }
    }

    /**
     * @param client a separate client, to find the leaders
     * @param tls its files, if the cluster has TLS
     * @param ids the members that may be targeted
     * @param progress receives a line for every fault, on the nemesis thread
     */
    public Nemesis(
            ProcessCluster cluster,
            List<Fault> schedule,
            RingKvClient client,
            Optional<TlsOptions> tls,
            MemberIds ids,
            Consumer<String> progress) {
        this.cluster = cluster;
        this.progress = progress;
        this.schedule = List.copyOf(schedule);
        this.members = new Members(client, ids);
        this.actions = new FaultActions(cluster, members, ids.nextServer(), () -> stop);
        this.damage = new HiddenDamage(client, tls);
        thread.setDaemon(true);
    }

    /** Replaces the pause between two attempts to undo a fault. Call it before {@link #start}. */
    Nemesis withRetryPause(Duration pause) {
        retryMillis = pause.toMillis();
        return this;
    }

    @Override
    public void expectRetries() {
        callersRetry = true;
    }

    @Override
    public void start(Recorder runRecorder) {
        recorder = runRecorder;
        thread.start();
    }

    private void run() {
        try {
            makeFaults(System.nanoTime());
            if (skipped != null && !made) {
                addProblem("no fault was injected: " + skipped
                        + " waited for the cluster to become healthy until the run ended");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void makeFaults(long begin) throws InterruptedException {
        long origin = begin;
        for (Fault fault : schedule) {
            if (!await(origin, fault.fromMillis())) {
                return;
            }
            perform(fault, origin);
            if (stuck) {
                return;
            }
            // What took longer than planned moves all that follows: the time between is for the cluster to recover.
            origin += Math.max(0, System.nanoTime() - origin - TimeUnit.MILLISECONDS.toNanos(fault.toMillis()));
        }
    }

    /** A partly injected fault is undone like any other, and the schedule continues. */
    private void perform(Fault fault, long origin) throws InterruptedException {
        try {
            FaultAction action = actions.of(fault);
            if (!action.awaitPermission()) {
                skipped = skipped == null ? fault : skipped;
                return;
            }
            made = true;
            Pending begun = new Pending(
                    fault.kind(),
                    action,
                    callersRetry
                            && takesOneAtATime(fault.kind(), action)
                            && awaitRepairs()
                            && members.survivesAnyServer());
            if (fault.kind() == FaultKind.CORRUPT || fault.kind() == FaultKind.BAD_BLOCKS) {
                damage.suspect();
            }
            pending = begun;
            recordEvent(begun, false);
            action.inflict();
            await(origin, fault.toMillis());
        } catch (IOException | RuntimeException e) {
            Pending half = pending;
            addProblem((half == null ? fault : half) + " could not be injected: " + e.getMessage());
        } finally {
            undoPending();
        }
    }

    /**
     * A shard has no majority if one replica meets the damage of an earlier fault while the server of another is down.
     */
    private boolean awaitRepairs() throws IOException, InterruptedException {
        return members.await(damage::isGone, HEALING, () -> stop);
    }

    /** Undoes the fault that is under way, if there is one; again if that fails. */
    private synchronized void undoPending() throws InterruptedException {
        for (int tries = 1; ; tries++) {
            Pending left = pending;
            if (left == null) {
                stuck = false;
                return;
            }
            try {
                left.action().undo();
                pending = null;
                recordEvent(left, true);
            } catch (IOException | RuntimeException e) {
                if (tries == TRIES_TO_UNDO) {
                    stuck = true;
                    addProblem(left + " could not be undone: " + e.getMessage());
                    return;
                }
                TimeUnit.MILLISECONDS.sleep(retryMillis);
            }
        }
    }

    private void addProblem(String sentence) {
        if (!problems.contains(sentence)) {
            problems.add(sentence);
            progress.accept(sentence);
        }
    }

    @Override
    public List<String> problems() {
        return List.copyOf(problems);
    }

    @Override
    public boolean isStuck() {
        return stuck;
    }

    /** Waits for a time of the schedule; false if the run ends before. */
    private boolean await(long origin, long atMillis) throws InterruptedException {
        while (!stop) {
            long left = atMillis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - origin);
            if (left <= 0) {
                return true;
            }
            TimeUnit.MILLISECONDS.sleep(Math.min(left, POLL_MILLIS));
        }
        return false;
    }

    private boolean takesOneAtATime(FaultKind kind, FaultAction action) {
        return kind == FaultKind.RESTART
                || ((kind == FaultKind.KILL || kind == FaultKind.STOP)
                        && action.words().size() == 1
                        && members.servers().containsAll(action.words()));
    }

    private void recordEvent(Pending fault, boolean undone) {
        FaultKind kind = fault.kind();
        List<String> words = new ArrayList<>(fault.action().words());
        if (fault.isTolerated()) {
            words.add(FaultEvent.TOLERATED);
        }
        Recorder to = recorder;
        if (to != null) {
            progress.accept((undone ? "undone: " : "") + kind + " " + String.join(" ", words));
            String what = kind + (undone ? FaultEvent.UNDONE : "");
            to.add(new FaultEvent(to.nowNanos(), what, Datum.ofTexts(words)));
            try {
                FaultJournal.append(cluster.directory(), what, words);
            } catch (IOException e) {
                addProblem("the journal of faults cannot be written: " + e.getMessage());
            }
        }
    }

    @Override
    public void end() {
        stop = true;
    }

    /**
     * Ends the schedule and waits until the cluster is healthy.
     *
     * @throws RingKvException UNHEALTHY if it does not become so
     */
    @Override
    public void heal() {
        stop = true;
        try {
            thread.join();
            undoPending();
            long begin = System.nanoTime();
            String problem = members.problem();
            while (problem != null) {
                if (System.nanoTime() - begin > HEALING.toNanos()) {
                    throw new RingKvException(
                            ErrorCode.UNHEALTHY,
                            "The cluster is not healthy " + HEALING.toSeconds() + " s after the last fault: "
                                    + problem);
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
                problem = members.problem();
            }
            healedMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /**
     * Undoes the active fault, if there is one, and injects no more. Called when a run or the JVM ends, because the
     * nemesis thread may have ended without undoing it.
     */
    @Override
    public void abort() {
        stop = true;
        try {
            thread.join(ABORT_TIMEOUT.toMillis());
            if (!thread.isAlive()) {
                undoPending();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** How long the cluster took to become healthy after the load; negative if it did not. */
    public long healedMillis() {
        return healedMillis;
    }
}
