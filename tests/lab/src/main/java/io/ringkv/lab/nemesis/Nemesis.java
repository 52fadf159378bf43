package io.ringkv.lab.nemesis;

import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.run.FaultInjector;
import io.ringkv.lab.run.Recorder;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Carries out a schedule on a cluster of processes. Used by one thread, besides its own. */
public final class Nemesis implements FaultInjector {
    private static final Duration HEALING = Duration.ofSeconds(90);
    /** Longer than a command of the cluster may take. */
    private static final Duration BREAKING_OFF = Duration.ofMinutes(5);

    private static final int TRIES_TO_UNDO = 5;
    private static final long RETRY_MILLIS = 500;
    private static final long POLL_MILLIS = 100;

    private final List<Fault> schedule;
    private final Members members;
    private final FaultActions harms;
    private final Consumer<String> talk;
    private final Thread thread = new Thread(this::run, "lab-nemesis");
    private @Nullable Recorder recorder;
    private volatile boolean stop;
    private volatile @Nullable Pending pending;
    private volatile boolean stuck;
    private final List<String> troubles = new CopyOnWriteArrayList<>();
    private long healedMillis = -1;

    /** The first fault that was not made, as something else was amiss; belongs to the thread. */
    private @Nullable Fault skipped;

    private boolean made;

    /** A fault that has begun and is not undone. */
    private record Pending(FaultKind kind, FaultAction harm) {
        @Override
        public String toString() {
            return kind + " " + String.join(" ", harm.words());
        }
    }

    /**
     * @param client of its own, to find out who leads
     * @param ids who may be met
     * @param talk is told of every fault; on a thread of its own
     */
    public Nemesis(
            ProcessCluster cluster, List<Fault> schedule, RingKvClient client, MemberIds ids, Consumer<String> talk) {
        this.talk = talk;
        this.schedule = List.copyOf(schedule);
        this.members = new Members(client, ids);
        this.harms = new FaultActions(cluster, members, ids.nextServer(), () -> stop);
        thread.setDaemon(true);
    }

    @Override
    public void start(Recorder takesDown) {
        recorder = takesDown;
        thread.start();
    }

    private void run() {
        try {
            makeFaults(System.nanoTime());
            if (skipped != null && !made) {
                trouble("no fault was made: " + skipped + " had to wait for something else to be mended until the end");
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

    /** A fault that could only be made in part is undone like any other, and the next one comes in its time. */
    private void perform(Fault fault, long origin) throws InterruptedException {
        try {
            FaultAction harm = harms.of(fault);
            if (!harm.awaitPermission()) {
                skipped = skipped == null ? fault : skipped;
                return;
            }
            made = true;
            pending = new Pending(fault.kind(), harm);
            takeDown(fault.kind(), false, harm.words());
            harm.inflict();
            await(origin, fault.toMillis());
        } catch (IOException | RuntimeException e) {
            Pending half = pending;
            trouble((half == null ? fault : half) + " could not be made: " + e.getMessage());
        } finally {
            undoPending();
        }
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
                left.harm().undo();
                pending = null;
                takeDown(left.kind(), true, left.harm().words());
            } catch (IOException | RuntimeException e) {
                if (tries == TRIES_TO_UNDO) {
                    stuck = true;
                    trouble(left + " could not be undone: " + e.getMessage());
                    return;
                }
                TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
            }
        }
    }

    private void trouble(String sentence) {
        if (!troubles.contains(sentence)) {
            troubles.add(sentence);
            talk.accept(sentence);
        }
    }

    @Override
    public List<String> troubles() {
        return List.copyOf(troubles);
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

    private void takeDown(FaultKind kind, boolean undone, List<String> words) {
        Recorder to = recorder;
        if (to != null) {
            talk.accept((undone ? "undone: " : "") + kind + " " + String.join(" ", words));
            String what = kind + (undone ? FaultEvent.UNDONE : "");
            to.add(new FaultEvent(to.nowNanos(), what, Datum.ofTexts(words)));
        }
    }

    @Override
    public void end() {
        stop = true;
    }

    /**
     * Ends the schedule and waits until the cluster is whole.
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
                            "The cluster is not whole " + HEALING.toSeconds() + " s after the last fault: " + problem);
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
     * Undoes the fault that is being made, if there is one, and makes no more. For the end of a run, however it came, and of
     * this process: the thread that makes faults may have ended without it.
     */
    @Override
    public void breakOff() {
        stop = true;
        try {
            thread.join(BREAKING_OFF.toMillis());
            if (!thread.isAlive()) {
                undoPending();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** How long it took after the load until the cluster was whole; negative if it did not become so. */
    public long healedMillis() {
        return healedMillis;
    }
}
