package io.ringkv.raft.storage;

import static io.ringkv.raft.node.RaftNodes.await;
import static io.ringkv.raft.node.RaftNodes.bytes;
import static io.ringkv.raft.node.RaftNodes.get;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.division.ListMachine;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.node.RaftNodes;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GroupDirectoryIT {
    private static final int PAGE_BYTES = 4_096;

    private final GroupId group = new GroupId(UUID.nameUUIDFromBytes(bytes("group")));

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    private GroupDirectory directory(long id) {
        return GroupDirectory.of(nodes.storage(id), group);
    }

    @Test
    void readsTheLogThatRatisWrote() throws IOException {
        nodes.start(1);
        nodes.create(group, 1);
        RaftDivision leader = nodes.awaitLeader(group);
        for (int i = 0; i < 10; i++) {
            get(leader.propose(bytes("v" + i)));
        }
        long term = leader.state().term();
        nodes.stop(1);

        GroupDirectory directory = directory(1);
        assertThat(directory.firstIndex()).isZero();
        // Index 0 is the configuration that the leader began with.
        assertThat(directory.last()).isEqualTo(new LogPosition(term, 10));
        assertThat(directory.term()).isEqualTo(term);
        assertThat(directory.contains(new LogPosition(term, 10))).isTrue();
        assertThat(directory.contains(new LogPosition(term, 0))).isTrue();
        assertThat(directory.contains(new LogPosition(term + 1, 10))).isFalse();
        assertThat(directory.contains(new LogPosition(term, 11))).isFalse();

        directory.raiseTermAfterHostStop(1);
        assertThat(directory.term()).isEqualTo(term + GroupDirectory.TERMS_AFTER_HOST_STOP);

        nodes.start(1);
        get(nodes.node(1).open(group));
        assertThat(nodes.awaitLeader(group).state().term()).isGreaterThan(term + GroupDirectory.TERMS_AFTER_HOST_STOP);
    }

    @Test
    void opensWithTheFirstVotersWhenRatisCopyOfThemIsEmpty() throws IOException {
        nodes.startThree();
        nodes.create(1, group, nodes.members(1, 2, 3));
        get(nodes.node(1).close(group, false));
        Path copy = directory(1).path().resolve("current/raft-meta.bootstrap");
        assertThat(copy).isNotEmptyFile();
        Files.write(copy, new byte[0]);

        assertThat(get(nodes.node(1).open(group)).state().voters()).containsExactlyInAnyOrder(1L, 2L, 3L);
    }

    @Test
    void ignoresTheLastEntryCutByACrashAndRefusesDamage() throws IOException {
        nodes.start(1);
        nodes.create(group, 1);
        for (int i = 0; i < 10; i++) {
            nodes.write(group, "v" + i);
        }
        nodes.stop(1);
        GroupDirectory directory = directory(1);
        Path log = log(1);
        byte[] whole = Files.readAllBytes(log);
        int end = whole.length;
        while (whole[end - 1] == 0) {
            end--;
        }
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "rw")) {
            file.setLength(end - 3);
        }
        assertThat(requireNonNull(directory.last()).index()).isEqualTo(9);

        byte[] damaged = whole.clone();
        damaged[end / 2] ^= 0x40;
        Files.write(log, damaged);
        assertThatThrownBy(directory::last).isInstanceOf(IOException.class);
    }

    /**
     * Guards against this failure: power fails during a write of several pages, some reach the disk, and all replicas
     * of a shard are taken for damaged.
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void cutsOffAWriteOfWhichAPageIsMissing(int missing) throws IOException {
        nodes.start(1);
        nodes.create(group, 1);
        RaftDivision leader = nodes.awaitLeader(group);
        get(leader.propose(bytes("a")));
        byte[] large = new byte[3 * PAGE_BYTES];
        Arrays.fill(large, (byte) 'b');
        get(leader.propose(large));
        LogPosition last = leader.lastLogged();
        nodes.stop(1);
        Path log = log(1);
        byte[] whole = Files.readAllBytes(log);
        byte[] flipped = whole.clone();
        flipped[PAGE_BYTES + 100] ^= 0x40;
        Files.write(log, flipped);
        TornTail.cut(directory(1));
        assertThat(log).as("damage is left as it is").hasBinaryContent(flipped);

        byte[] torn = whole.clone();
        // The first page holds the entries before as well, and is as it was before this write.
        int from = missing == 0 ? beginOfLargeEntry(whole) : missing * PAGE_BYTES;
        Arrays.fill(torn, from, (missing + 1) * PAGE_BYTES, (byte) 0);
        Files.write(log, torn);
        assertThatThrownBy(() -> directory(1).last()).isInstanceOf(IOException.class);

        TornTail.cut(directory(1));
        assertThat(log).as("it was acknowledged").hasBinaryContent(torn);
        Files.delete(directory(1).path().resolve("promises")); // as when the power fails soon after

        assertThat(requireNonNull(TornTail.lastWhole(directory(1))).index()).isEqualTo(last.index() - 1);
        nodes.start(1);
        get(nodes.node(1).open(group));
        nodes.write(group, "c");
        assertThat(ListMachine.of(nodes.division(1, group)).values()).containsExactly("a", "c");
    }

    /**
     * Guards against this failure: disks are full during an election, and all replicas of the shard are lost when they
     * start again.
     */
    @Test
    void restoresTermAndVoteAfterAFullDiskEmptiedTheirFile() throws IOException {
        nodes.start(1);
        nodes.create(group, 1);
        nodes.write(group, "a");
        nodes.stop(1);
        GroupDirectory directory = directory(1);
        long term = directory.term();
        Files.write(directory.meta().path(), new byte[0]);
        assertThatThrownBy(directory::holdsTermAndVote).isInstanceOf(DamagedRaftMetaException.class);

        assertThat(LostTermAndVote.restore(directory, 1)).isTrue();

        assertThat(directory.term()).isGreaterThanOrEqualTo(term + GroupDirectory.TERMS_AFTER_HOST_STOP);
        nodes.start(1);
        get(nodes.node(1).open(group));
        nodes.write(group, "b");
        assertThat(ListMachine.of(nodes.division(1, group)).values()).containsExactly("a", "b");
        nodes.stop(1);

        Files.delete(directory.path().resolve("promises"));
        assertThat(LostTermAndVote.restore(directory, 1))
                .as("nobody knows how it voted")
                .isFalse();
    }

    /** Guards against this failure: a crash at the end of receiving a snapshot leaves a log that nothing can follow. */
    @Test
    void removesALogThatEndsBeforeASnapshot() throws IOException {
        nodes.start(1);
        nodes.create(group, 1);
        nodes.write(group, "a");
        nodes.stop(1);
        GroupDirectory directory = directory(1);
        LogPosition last = requireNonNull(directory.last());

        new GroupLog(directory).removeBefore(last.index(), last);
        assertThat(directory.last()).isEqualTo(last);
        new GroupLog(directory).removeBefore(last.index() + 1, last);
        assertThat(directory.last()).isNull();
        assertThat(directory.holdsTermAndVote()).isTrue();
    }

    /** A length of two bytes, then so many bytes, then their checksum. */
    private static int beginOfLargeEntry(byte[] log) {
        for (int at = 0; at < PAGE_BYTES; at++) {
            int length = (log[at] & 0x7f) | log[at + 1] << 7;
            if (length > 3 * PAGE_BYTES && length <= log.length - at - 6) {
                CRC32C checksum = new CRC32C();
                checksum.update(log, at, 2 + length);
                if ((int) checksum.getValue() == ByteBuffer.wrap(log).getInt(at + 2 + length)) {
                    return at;
                }
            }
        }
        throw new AssertionError("no large entry");
    }

    private Path log(long id) throws IOException {
        try (Stream<Path> files = Files.list(directory(id).path().resolve("current"))) {
            return files.filter(file -> file.getFileName().toString().startsWith("log_"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    @Test
    void remembersItsVotersEvenIfAllStopBeforeTheFirstElection() throws IOException {
        nodes.startThree();
        List<RaftMember> voters = nodes.members(1, 2, 3);
        for (long id = 1; id <= 3; id++) {
            directory(id).makeFirst(voters);
            assertThat(directory(id).holdsTermAndVote()).isTrue();
            assertThat(directory(id).firstIndex()).isEqualTo(-1);
            assertThat(directory(id).last()).isNull();
            nodes.stop(id);
        }
        for (long id = 1; id <= 3; id++) {
            nodes.start(id);
            get(nodes.node(id).open(group));
        }
        RaftDivision leader = nodes.awaitLeader(group);
        get(leader.propose(bytes("a")));
        assertThat(leader.state().voters()).containsExactlyInAnyOrder(1L, 2L, 3L);
    }

    /**
     * Guards against this failure: a group whose only member ended between the first file of its log and the first
     * entry never has a leader.
     */
    @Test
    void remembersItsVotersWhenItStoppedWithinTheFirstEntry() throws IOException {
        nodes.start(1);
        directory(1).makeFirst(nodes.members(1));
        nodes.stop(1);
        Files.write(directory(1).path().resolve("current").resolve("log_inprogress_0"), bytes("RaftLog1"));

        nodes.start(1);
        get(nodes.node(1).open(group));
        nodes.write(group, "a");
    }

    @Test
    void makesADirectoryOnlyOnce() throws IOException {
        nodes.start(1);
        directory(1).makeFirst(nodes.members(1));
        assertThatThrownBy(() -> directory(1).makeFirst(nodes.members(1)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("exists already");
    }

    @Test
    void knowsNothingOfADirectoryThatIsNotThere() throws IOException {
        GroupDirectory absent = directory(9);
        assertThat(absent.exists()).isFalse();
        assertThat(absent.holdsTermAndVote()).isFalse();
        assertThat(absent.firstIndex()).isEqualTo(-1);
        assertThat(absent.last()).isNull();
    }

    @Test
    void lagsBehindTheFirstIndexAfterAPurge() throws IOException {
        nodes.schedule = new SnapshotSchedule(50, 1 << 30, 3_600_000);
        nodes.tuning = settings -> settings.withSegmentBytes(1 << 20);
        nodes.start(1);
        nodes.create(group, 1);
        String large = "x".repeat(20_000);
        for (int i = 0; i < 400; i++) {
            nodes.write(group, i + large);
        }
        await("a purge", () -> firstIndexOf(directory(1)) > 0);
        nodes.stop(1);
        List<SnapshotDirectory.Snapshot> kept =
                SnapshotDirectory.of(directory(1).path()).newestFirst();
        assertThat(kept).hasSize(2);
        // The log reaches back to the older one.
        assertThat(directory(1).firstIndex())
                .isLessThanOrEqualTo(kept.get(1).position().index() + 1);
    }

    private static long firstIndexOf(GroupDirectory directory) {
        try {
            return directory.firstIndex();
        } catch (IOException e) {
            // Files come and go while the group is open.
            return -1;
        }
    }
}
