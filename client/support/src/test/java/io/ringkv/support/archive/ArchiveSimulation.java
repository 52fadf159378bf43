package io.ringkv.support.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.ChangingShards;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.PinnedState;
import io.ringkv.client.backup.Progress;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of an {@link ArchiveWriter} beside writes and faults in a seeded order, and remembers the state at
 * each cut.
 */
final class ArchiveSimulation implements FollowEvents {
    /** With a step of 20 minutes, a run renews its bases and prunes. */
    static final Duration KEEP = Duration.ofDays(3);

    record State(List<Entry> keys, List<Entry> keyspace, AccessRules users) {
        static State of(Backup backup) {
            State state = new State(new ArrayList<>(), new ArrayList<>(), backup.users());
            backup.read(backup.manifest().shards(), state.keys::add);
            backup.read(backup.manifest().keyspaces(), state.keyspace::add);
            backup.release();
            return state;
        }
    }

    final Random random;
    final ChangingShards cluster;
    final Archive archive;
    final Map<Instant, State> cuts = new HashMap<>();
    final TreeMap<Long, List<Entry>> keyspaceRevisions = new TreeMap<>();
    final TreeSet<Instant> points = new TreeSet<>();
    final List<String> gaps = new ArrayList<>();
    Instant now = Instant.parse("2026-01-01T00:00:00Z");

    /** The cut before a split may not become a point, and a restart just then finds a gap. */
    boolean hasRestartedAfterSplit;

    /** How far the clocks are ahead of {@link #now}. */
    Duration hostAhead = Duration.ZERO;

    Duration clusterAhead = Duration.ZERO;

    @Nullable
    Duration keep = KEEP;

    Consumer<RingKvException> onFailure = failure -> assertThat(failure.code()).isEqualTo(ErrorCode.NO_LEADER);

    boolean once;
    int divergences;

    private @Nullable Runnable returnToCopy;
    private Instant splitAt = Instant.MIN;
    private long nanos;
    ArchiveWriter writer;

    ArchiveSimulation(long seed, Path directory) throws IOException {
        random = new Random(new SplittableRandom(seed).nextLong());
        cluster = new ChangingShards(random);
        archive = Archive.openOrCreate(
                Files.createDirectories(directory), cluster.map().cluster(), seed);
        writer = start();
    }

    ArchiveWriter start() {
        return start(true);
    }

    private ArchiveWriter start(boolean mayContinue) {
        FollowOptions options = new FollowOptions(Duration.ofMinutes(1), keep, ChangingShards.TIMEOUT, once);
        return new ArchiveWriter(
                archive, cluster, options, () -> now.plus(hostAhead), this, mayContinue, random.nextLong());
    }

    void advance(Duration duration) {
        now = now.plus(duration);
        cluster.advanceShardTime(duration);
    }

    /** Runs a step as {@link Follower} does. */
    private void attempt(Runnable step) {
        try {
            step.run();
        } catch (RingKvException e) {
            if (!writer.hasDiverged()) {
                failed(e);
            }
        }
        writer.finishPoint();
        writer.answerDamage();
        if (writer.hasDiverged()) {
            divergences++;
            writer.close(false);
            writer = start(false);
        }
    }

    /** Starts the writer, and ends at a point of the final state. */
    ArchiveSimulation run(int steps, boolean losesHistory) {
        writer = start();
        try {
            cluster.isFlaky = true;
            for (int i = 0; i < steps; i++) {
                advance(Duration.ofMinutes(20));
                attempt(() -> step(losesHistory));
            }
            cluster.isFlaky = false;
            // The first cut is no point if a base is read at a later state.
            for (int round = 0; round < 5; round++) {
                advance(Duration.ofSeconds(1));
                attempt(this::cut);
                for (int i = 0; i < 200; i++) {
                    attempt(this::readChanges);
                    attempt(() -> writer.copyBase(Progress.NONE));
                }
            }
            assertThat(points).contains(now.plus(hostAhead));
        } finally {
            writer.close(true);
        }
        return this;
    }

    private void step(boolean losesHistory) {
        int choice = random.nextInt(200);
        if (choice < 60) {
            cluster.write();
            if (choice < 10) {
                keyspaceRevisions.put(cluster.keyspaceRevision(), cluster.keyspaceEntries());
            }
        } else if (choice < 120) {
            readChanges();
        } else if (choice < 175) {
            for (int i = 0; i < 3; i++) {
                writer.copyBase(Progress.NONE);
            }
        } else if (choice < 188) {
            cut();
        } else if (choice < 190) {
            cluster.elect();
        } else if (choice < 192) {
            returnToCopy = cluster.coldCopy();
        } else if (choice == 192) {
            if (losesHistory && returnToCopy != null) {
                returnToCopy.run();
                // The applications overtake the old revisions before the writer looks.
                IntStream.range(0, 60).forEach(i -> cluster.write());
            }
        } else if (choice < 195) {
            cluster.installUsers(
                    AccessRules.newBuilder()
                            .setVersion(nanos)
                            .addDeletedKeyspaces(DeletedKeyspace.newBuilder().setName("former"))
                            .build(),
                    Duration.ZERO);
        } else if (choice == 195) {
            cluster.split();
            splitAt = now;
        } else if (choice == 196) {
            hasRestartedAfterSplit |= points.ceiling(splitAt) == null && !points.isEmpty();
            writer.close(true);
            writer = start();
        } else if (losesHistory && choice == 197) {
            cluster.recreateKeyspace();
        } else if (losesHistory) {
            cluster.loseHistory();
        }
    }

    /**
     * Changes keys, takes a cut, stores its changes, and lets the bases advance by some entries. Returns whether the
     * cut became a point.
     */
    boolean cutAndCopy(int entries) {
        advance(Duration.ofSeconds(1));
        cluster.write();
        attempt(this::cut);
        catchUp();
        for (int i = 0; i < entries; i++) {
            attempt(() -> writer.copyBase(Progress.NONE));
        }
        return points.contains(now.plus(hostAhead));
    }

    /** Stores the changes so far. */
    void catchUp() {
        for (int i = 0; i < 100; i++) {
            attempt(this::readChanges);
        }
    }

    void readChanges() {
        nanos += 1_000_000_000;
        writer.readChanges(nanos);
    }

    void cut() {
        cluster.wallTimeMillis = now.plus(clusterAhead).toEpochMilli();
        writer.cut(shards -> {
            List<Entry> keys = cluster.nativeEntries().stream()
                    .filter(entry -> entry.getLease().isEmpty())
                    .map(entry -> DataFile.withRemainingTtl(entry, cluster.shardTimeMillis()))
                    .toList();
            cuts.put(now, new State(keys, cluster.keyspaceEntries(), cluster.users(Duration.ZERO)));
            PinnedState state = PinnedState.take(
                    shards, ChangingShards.TIMEOUT, () -> Cut.takeForArchive(shards, ChangingShards.TIMEOUT));
            // The other threads go on before the cut is registered.
            for (int i = random.nextInt(4); i > 0; i--) {
                cluster.write();
                readChanges();
            }
            return state;
        });
    }

    State restore(PointChoice choice) {
        return State.of(open(choice));
    }

    Backup open(PointChoice choice) {
        return choice.check(archive.directory, SortedSpool.Disk.of(archive.directory), Progress.NONE);
    }

    State restore(@Nullable Instant at) {
        return restore(new PointChoice(at, "", 0));
    }

    List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(archive.directory)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        }
    }

    @Override
    public void point(int number, Instant time) {
        points.add(time);
    }

    @Override
    public void gap(String description) {
        gaps.add(description);
    }

    @Override
    public void failed(RingKvException failure) {
        onFailure.accept(failure);
    }
}
