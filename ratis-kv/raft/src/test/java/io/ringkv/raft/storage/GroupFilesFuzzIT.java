package io.ringkv.raft.storage;

import static io.ringkv.raft.node.RaftNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.DamagedBytes;
import io.ringkv.common.id.GroupId;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.node.RaftNodes;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Whatever a disk has made of the files of a group, they are read or refused with the failure of a disk: that costs one
 * replica, any other exception would keep the whole process from starting. A run has a seed of its own, which a failure
 * names.
 */
class GroupFilesFuzzIT {
    private static final long SELF = 1;
    private static final int ROUNDS = 200;
    private static final Duration SOAK = Duration.ofMinutes(Long.getLong("ringkv.fuzz.minutes", 5));
    /** Ratis fills the log ahead with zeros; these are enough of them. */
    private static final int ZEROS_KEPT = 64;

    private final GroupId group = new GroupId(UUID.nameUUIDFromBytes(bytes("group")));
    private final Map<Path, byte[]> whole = new TreeMap<>();

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    /** What is done before a group is opened. */
    private enum Step {
        TERM_AND_VOTE {
            @Override
            void run(GroupDirectory group) throws IOException {
                LostTermAndVote.restoreIfLost(group, SELF);
                boolean unused = group.keepsTermAndVote(SELF);
            }
        },
        LOG {
            @Override
            void run(GroupDirectory group) throws IOException {
                String unused = LostTail.of(group);
                long first = group.firstIndex();
                assertThat(first).isGreaterThanOrEqualTo(-1);
            }
        },
        DAMAGE {
            @Override
            void run(GroupDirectory group) throws IOException {
                String unused = new GroupLog(group).damage();
            }
        },
        CONFIGURATION {
            @Override
            void run(GroupDirectory group) throws IOException {
                group.configurationCopy().repair();
                LogPosition unused = group.newestConfiguration();
            }
        },
        VOTERS {
            @Override
            void run(GroupDirectory group) throws IOException {
                List<RaftMember> unused = group.firstVoters();
            }
        };

        abstract void run(GroupDirectory group) throws IOException;
    }

    @Test
    void readsOrRefusesWhatIsDamaged() throws IOException {
        haveAGroup();
        fuzz(Long.getLong("ringkv.seed", System.nanoTime()));
    }

    @Test
    @Tag("soak")
    @Timeout(value = 365, unit = TimeUnit.DAYS) // it ends by itself, when it was told to
    void readsOrRefusesWhatIsDamagedForAsLongAsIsWanted() throws IOException {
        haveAGroup();
        long end = System.nanoTime() + SOAK.toNanos();
        for (long seed = Long.getLong("ringkv.seed", System.nanoTime()); System.nanoTime() - end < 0; seed++) {
            fuzz(seed);
        }
    }

    /** One with several log files, as its leader changed, and with snapshots. */
    private void haveAGroup() throws IOException {
        nodes.schedule = new SnapshotSchedule(20, 1 << 30, 3_600_000);
        nodes.start(SELF);
        directory().makeFirst(nodes.members(SELF));
        RaftNodes.get(nodes.node(SELF).open(group));
        for (int i = 0; i < 30; i++) {
            nodes.write(group, "v" + i);
        }
        nodes.stop(SELF);
        nodes.start(SELF);
        RaftNodes.get(nodes.node(SELF).open(group));
        nodes.write(group, "last");
        nodes.stop(SELF);
        for (Path file : files()) {
            byte[] content = Files.readAllBytes(file);
            int end = content.length;
            while (end > 0 && content[end - 1] == 0) {
                end--;
            }
            whole.put(file, Arrays.copyOf(content, Math.min(content.length, end + ZEROS_KEPT)));
        }
        assertThat(whole.keySet())
                .extracting(file -> String.valueOf(file.getFileName()))
                .contains("raft-meta", "raft-meta.conf", "configuration", "promises", "first-voters")
                .anyMatch(name -> name.startsWith("log_inprogress"))
                .anyMatch(name -> name.matches("log_[0-9]+-[0-9]+"));
    }

    private GroupDirectory directory() {
        return GroupDirectory.of(nodes.storage(SELF), group);
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.walk(directory().path())) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private void fuzz(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        List<Path> names = new ArrayList<>(whole.keySet());
        for (int round = 0; round < ROUNDS; round++) {
            restore();
            Path damaged = names.get(random.nextInt(names.size()));
            damage(damaged, random);
            for (Step step : Step.values()) {
                try {
                    step.run(directory());
                } catch (IOException refusal) {
                    assertThat(refusal.getMessage()).as("it says what is wrong").isNotBlank();
                } catch (RuntimeException e) {
                    throw new AssertionError(
                            "seed " + seed + ", round " + round + ": " + step + " with " + damaged.getFileName(), e);
                }
            }
        }
    }

    private void restore() throws IOException {
        for (Path file : files()) {
            if (!whole.containsKey(file)) {
                Files.delete(file);
            }
        }
        for (Map.Entry<Path, byte[]> file : whole.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }
    }

    private void damage(Path file, SplittableRandom random) throws IOException {
        if (random.nextInt(6) == 0) {
            Files.delete(file);
        } else {
            Files.write(file, DamagedBytes.of(whole.getOrDefault(file, new byte[0]), random));
        }
    }
}
