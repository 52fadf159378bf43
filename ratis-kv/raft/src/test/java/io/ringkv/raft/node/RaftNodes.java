package io.ringkv.raft.node;

import static org.assertj.core.api.Assertions.fail;

import io.ringkv.common.Await;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.division.ListMachine;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.support.HostWatch;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Several nodes on loopback, in one process, for tests of the adapter; to be registered as an extension. Each test
 * begins with none, and those it leaves running are stopped. Members are numbered from 1.
 */
public final class RaftNodes implements BeforeEachCallback, AfterEachCallback {
    private final Scheduler scheduler = new Scheduler();
    /** Keeps each port reserved while its node is stopped. */
    private static final AtomicInteger NEXT_PORT = new AtomicInteger(Integer.getInteger("test.first-port", 20_000));

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path root;

    private final TreeMap<Long, RaftNode> nodes = new TreeMap<>();
    private final TreeMap<Long, Integer> ports = new TreeMap<>();
    private volatile @Nullable ListMachine newestMachine;
    public SnapshotSchedule schedule = SnapshotSchedule.DEFAULT;
    public UnaryOperator<RatisSettings> tuning = settings -> settings;

    HostWatch.Lookup names = HostWatch.Lookup.SYSTEM;

    @Override
    public void beforeEach(ExtensionContext test) throws IOException {
        root = Files.createTempDirectory("raft-nodes");
    }

    @Override
    public void afterEach(ExtensionContext test) throws IOException {
        stopAll();
        scheduler.close();
        DurableFiles.deleteTree(root);
    }

    /** Shared by all members. */
    public Scheduler scheduler() {
        return scheduler;
    }

    /** Where a member keeps its groups. */
    public Path storage(long id) {
        return root.resolve("n" + id).resolve("raft");
    }

    /** Starts three members. */
    public void startThree() throws IOException {
        for (long id = 1; id <= 3; id++) {
            start(id);
        }
    }

    /** Starts three members with a group of all of them. */
    public void startThree(GroupId group) throws IOException {
        startThree();
        create(group, 1, 2, 3);
    }

    public RaftNode start(long id) throws IOException {
        Path raft = storage(id);
        DurableFiles.createDirectories(raft);
        RatisSettings settings = RatisSettings.defaults(
                        raft,
                        root.resolve("n" + id).resolve("removed"),
                        "127.0.0.1",
                        ports.computeIfAbsent(id, first -> NEXT_PORT.getAndIncrement()))
                .withElectionTimeoutMillis(600, 900)
                .withFreeSpaceMinBytes(0);
        RaftNode node = new RaftNode(
                id, tuning.apply(settings), scheduler, group -> newMachine(raft.resolve(group.toString())), names);
        nodes.put(id, node);
        return node;
    }

    private ListMachine newMachine(Path directory) {
        ListMachine machine = new ListMachine(directory, schedule);
        newestMachine = machine;
        return machine;
    }

    /** The one made last, which may belong to a group that could not be opened. */
    public ListMachine newestMachine() {
        return Objects.requireNonNull(newestMachine, "machine");
    }

    /** The next start of a member is at a new port. */
    void forgetPort(long id) {
        ports.remove(id);
    }

    /** The next start of a member is at the address of another one, which does not run. */
    void takePort(long id, long former) {
        ports.put(id, Objects.requireNonNull(ports.get(former), "port"));
    }

    public RaftNode node(long id) {
        return Objects.requireNonNull(nodes.get(id), "node");
    }

    public void stop(long id) {
        Objects.requireNonNull(nodes.remove(id), "node").close();
    }

    public List<RaftMember> members(long... ids) {
        List<RaftMember> members = new ArrayList<>();
        for (long id : ids) {
            members.add(new RaftMember(id, "127.0.0.1:" + ports.get(id)));
        }
        return members;
    }

    public void create(GroupId group, long... ids) {
        List<RaftMember> members = members(ids);
        for (long id : ids) {
            create(id, group, members);
        }
    }

    /** Opens a group on one node, for the first time in its life, with all its voters. */
    public RaftDivision create(long id, GroupId group, List<RaftMember> voters) {
        try {
            GroupDirectory.of(storage(id), group).makeFirst(voters);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return get(node(id).open(group));
    }

    public RaftDivision division(long id, GroupId group) {
        RaftDivision division = node(id).division(group);
        return division != null ? division : fail("node " + id + " has no division of " + group);
    }

    /** What has been applied there, in order. */
    public List<String> valuesOn(long id, GroupId group) {
        return ListMachine.of(division(id, group)).values();
    }

    /** Waits until one of the running members is ready to lead. */
    public RaftDivision awaitLeader(GroupId group) {
        RaftDivision[] leader = new RaftDivision[1];
        await("a leader of " + group, () -> {
            for (RaftNode node : nodes.values()) {
                RaftDivision division = node.division(group);
                if (division != null) {
                    DivisionState state = division.state();
                    if (state.running() && state.ready() && state.settled()) {
                        leader[0] = division;
                        return true;
                    }
                }
            }
            return false;
        });
        return leader[0];
    }

    /**
     * Writes a new value through the current leader. On a busy machine leadership may change at any time; the next
     * leader then writes the value unless it already has it.
     */
    public void write(GroupId group, String value) {
        AtomicBoolean isDoubtful = new AtomicBoolean();
        await("an entry of " + group, () -> {
            RaftDivision leader = awaitLeader(group);
            if (isDoubtful.get() && ListMachine.of(leader).values().contains(value)) {
                return true;
            }
            try {
                get(leader.propose(bytes(value)));
                return true;
            } catch (CompletionException e) {
                isDoubtful.set(true);
                return false;
            }
        });
    }

    public long idOf(RaftDivision division) {
        return nodes.entrySet().stream()
                .filter(entry -> entry.getValue().division(division.group()) == division)
                .findFirst()
                .orElseThrow()
                .getKey();
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public static <T> T get(CompletableFuture<T> future) {
        return future.orTimeout(20, TimeUnit.SECONDS).join();
    }

    public static void await(String what, BooleanSupplier condition) {
        Await.until(what, condition);
    }

    /** Stops all that run, all at once. */
    public void stopAll() {
        List<CompletableFuture<Void>> ending = nodes.values().stream()
                .map(node -> CompletableFuture.runAsync(node::close, task -> new Thread(task).start()))
                .toList();
        ending.forEach(CompletableFuture::join);
        nodes.clear();
    }
}
