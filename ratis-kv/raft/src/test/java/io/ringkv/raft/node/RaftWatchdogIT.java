package io.ringkv.raft.node;

import static io.ringkv.raft.node.RaftNodes.await;
import static io.ringkv.raft.node.RaftNodes.bytes;
import static io.ringkv.raft.node.RaftNodes.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.division.ListMachine;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.support.ForgetfulRelay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class RaftWatchdogIT {
    private final GroupId group = new GroupId(UUID.nameUUIDFromBytes(bytes("watch")));
    private final List<ForgetfulRelay> relays = new ArrayList<>();

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    @BeforeEach
    void start() throws IOException {
        nodes.tuning = settings -> settings.withSegmentBytes(1 << 20);
        nodes.startThree();
    }

    @AfterEach
    void stop() throws IOException {
        nodes.stopAll();
        for (ForgetfulRelay relay : relays) {
            relay.close();
        }
    }

    /** Guards against a leader whose disk hangs: it commits nothing, and its heartbeats prevent an election. */
    @Test
    void takesTheLeadershipFromAMemberWhoseDiskHangs() {
        nodes.create(group, 1, 2, 3);
        RaftDivision leader = nodes.awaitLeader(group);
        ListMachine machine = ListMachine.of(leader);
        machine.hanging = new CountDownLatch(1);
        try {
            CompletableFuture<Object> unused = leader.propose(bytes("a"));
            await("another leader", () -> !leader.state().leader());
            RaftDivision next = nodes.awaitLeader(group);
            assertThat(next).isNotSameAs(leader);
            get(next.propose(bytes("b")));
            assertThat(ListMachine.of(next).values()).endsWith("b");
        } finally {
            machine.hanging.countDown();
        }
    }

    /**
     * Guards against this failure: a disk never answers again, and the replica is missed indefinitely by a group whose
     * members all seem well.
     */
    @Test
    void takesALogForFailedWhoseDiskHangs() {
        nodes.create(group, 1, 2, 3);
        long hanging = nodes.idOf(nodes.awaitLeader(group)) % 3 + 1;
        RaftDivision division = nodes.division(hanging, group);
        ListMachine machine = ListMachine.of(division);
        RaftLog log = division.ratis().getRaftLog();
        await("the fsync of the leader's first entry", () -> log.getFlushIndex() >= 0);
        machine.hanging = new CountDownLatch(1);
        try (RaftWatchdog unused = new RaftWatchdog(
                hanging,
                List.of(division),
                division.ratis().getRaftServer().getServerRpc(),
                nodes.node(hanging).addresses(),
                nodes.node(hanging).replicator(),
                1_000,
                1_500,
                nodes.scheduler())) {
            nodes.write(group, "a");
            assertThat(get(machine.logFailure)).hasMessageContaining("the disk hangs: entry 1 was not fsynced");
        } finally {
            machine.hanging.countDown();
        }
        assertThat(ListMachine.of(nodes.awaitLeader(group)).logFailure).isNotDone();
    }

    /** Creates the group of all three, which reach each other by way of relays. */
    private RaftDivision createBehindRelays() throws IOException {
        List<RaftMember> members = new ArrayList<>();
        for (RaftMember member : nodes.members(1, 2, 3)) {
            ForgetfulRelay relay = new ForgetfulRelay(nodes.node(member.id()).port());
            relays.add(relay);
            members.add(new RaftMember(member.id(), relay.address()));
        }
        for (RaftMember member : members) {
            nodes.create(member.id(), group, members);
        }
        return nodes.awaitLeader(group);
    }

    /**
     * A follower has fsynced an entry, but its reply is lost. The entry is committed without it and no write follows.
     * The leader must not keep resending the entry, which the follower rejects as already committed: the follower could
     * not take over, and would finally be treated as having lost its log.
     */
    @Test
    void knowsWhatAFollowerHasWhoseLastAnswerWasLost() throws IOException {
        RaftDivision leader = createBehindRelays();
        get(leader.propose(bytes("a")));
        long other = nodes.idOf(leader) % 3 + 1;
        ListMachine slow = ListMachine.of(nodes.division(other, group));
        await("a on " + other, () -> slow.values().equals(List.of("a")));
        slow.hanging = new CountDownLatch(1);
        get(leader.propose(bytes("b")));
        await("b on its way to the disk", () -> slow.waiting.get() > 0);

        relays.get((int) other - 1).breakAll();
        slow.hanging.countDown();
        await("b on " + other, () -> slow.values().equals(List.of("a", "b")));

        get(leader.transferLeadership(other, 10_000));
        assertThat(nodes.idOf(nodes.awaitLeader(group))).isEqualTo(other);
    }

    /**
     * Guards against this failure: the network works again, and the members go on sending into connections that lead
     * nowhere.
     */
    @Test
    void reconnectsWhenConnectionsAreDropped() throws IOException {
        RaftDivision leader = createBehindRelays();
        get(leader.propose(bytes("a")));

        relays.forEach(ForgetfulRelay::forget);
        await("the leader to notice", () -> !leader.state().leader());

        nodes.write(group, "b");
        for (long id = 1; id <= 3; id++) {
            ListMachine machine = ListMachine.of(nodes.division(id, group));
            await("member " + id + " to have all", () -> machine.values().equals(List.of("a", "b")));
        }
    }

    /**
     * Guards against this failure: a follower that is cut off lacks entries that are purged, and its silence is taken
     * for that of one that loads a snapshot.
     */
    @Test
    void reconnectsToAFollowerThatWasCutOffWhileTheLogWasPurged() throws IOException {
        nodes.schedule = new SnapshotSchedule(50, 1 << 30, 3_600_000);
        RaftDivision leader = createBehindRelays();
        nodes.write(group, "first");
        long away = nodes.idOf(leader) % 3 + 1;
        ListMachine machine = ListMachine.of(nodes.division(away, group));
        await("first on " + away, () -> !machine.values().isEmpty());

        relays.get((int) away - 1).forget();
        String large = "x".repeat(20_000);
        await("a purge", () -> {
            get(CompletableFuture.allOf(Stream.generate(() -> leader.propose(bytes(large)))
                    .limit(20)
                    .toArray(CompletableFuture[]::new)));
            return leader.ratis().getRaftLog().getStartIndex() > 0;
        });
        nodes.write(group, "last");

        await("all on " + away, () -> machine.values().contains("last"));
    }

    /**
     * After a long idle time a firewall has dropped the connections for entries. Heartbeats use other connections, so
     * the group looks healthy but accepts no write.
     */
    @Test
    void reconnectsWhenOnlyTheConnectionsForEntriesAreDropped() throws IOException {
        RaftDivision leader = createBehindRelays();
        get(leader.propose(new byte[200_000]));
        for (long id = 1; id <= 3; id++) {
            if (id != nodes.idOf(leader)) {
                relays.get((int) id - 1).forgetBusiest();
            }
        }

        await(
                "writes to be taken",
                () -> nodes.awaitLeader(group)
                        .propose(bytes("a"))
                        .orTimeout(15, TimeUnit.SECONDS)
                        .handle((done, failure) -> failure == null)
                        .join());
    }

    /**
     * Guards against this failure: all disks are full during an election, and when there is room again nobody stands
     * for election any more.
     */
    @Test
    void letsCandidatesStandAgainThatCouldNotWriteTheirTerm() throws IOException {
        nodes.create(group, 1, 2, 3);
        RaftDivision leader = nodes.awaitLeader(group);
        List<Path> obstacles = new ArrayList<>();
        for (long id = 1; id <= 3; id++) {
            // Where Ratis would begin the file that is to replace the one with the term.
            Path obstacle = nodes.node(id).directoryOf(group).resolve("current").resolve("raft-meta.tmp");
            Files.createDirectories(obstacle.resolve("full"));
            obstacles.add(obstacle);
        }
        get(leader.stepDown(1_000));
        for (long id = 1; id <= 3; id++) {
            RaftDivision division = nodes.division(id, group);
            GroupDirectory directory = GroupDirectory.of(nodes.storage(id), group);
            await("member " + id + " to fail", () -> division.state().term() > term(directory));
        }

        for (Path obstacle : obstacles) {
            Files.delete(obstacle.resolve("full"));
            Files.delete(obstacle);
        }

        nodes.write(group, "a");
    }

    private static long term(GroupDirectory directory) {
        try {
            return directory.term();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
