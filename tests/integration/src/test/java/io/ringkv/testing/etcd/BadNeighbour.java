package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import com.google.common.io.BaseEncoding;
import com.google.common.math.Quantiles;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthUserAddRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.TxnRequest;
import io.grpc.Status;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.etcd.AddedUser;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One tenant floods a call, first with small and then with costly requests, while a {@link Neighbour} on the same port
 * must sign in, connect, write, watch and keep its lease.
 */
final class BadNeighbour {
    static final String PASSWORD = "secret";
    private static final ByteString HASH = Passwords.bcrypt(PASSWORD).getHash();

    /** {@link #PASSWORD} as etcd's field {@code hashedPassword} takes it. */
    static final String HASHED_PASSWORD = BaseEncoding.base64().encode(HASH.toByteArray());

    static final String HEADER = """
            | Call | p99 alone | Small: p99 | Join | Calls | Costly: p99 | Join | Calls |
            |---|--:|--:|--:|---|--:|--:|---|""";

    /** On each of two connections, so that the flood reaches both threads of a small node's port. */
    private static final int SMALL_CALLERS = 128;

    private static final int COSTLY_CALLERS = 32;

    private static final int KEYS = 5_000;
    private static final int KEYS_PER_TXN = 125;

    private static final AtomicInteger ROWS = new AtomicInteger();

    private final RingKvClient admin;
    private final String address;
    private final Duration phase;
    private final List<Double> alone = new ArrayList<>();

    /** @param phase how long each of the two floods lasts; together they must outlast the neighbour's lease */
    BadNeighbour(RingKvClient admin, String address, Duration phase) {
        this.admin = admin;
        this.address = address;
        this.phase = phase;
    }

    private record Phase(Neighbour.Times neighbour, Multiset<Status.Code> outcomes) {
        String cells() {
            return String.format(
                    Locale.ROOT,
                    "%.1f | %.0f | %s",
                    p99(neighbour.putMillis()),
                    neighbour.joinMillis(),
                    outcomes.entrySet().stream()
                            .map(each -> each.getCount() + " " + each.getElement())
                            .collect(Collectors.joining(", ")));
        }
    }

    private static double p99(List<Double> millis) {
        return Quantiles.percentiles().index(99).compute(millis);
    }

    /** The neighbour's p99 without a flood, over all rows so far. */
    String summary() {
        return String.format(Locale.ROOT, "Alone, the p99 of %d puts was %.1f ms.", alone.size(), p99(alone));
    }

    /** Fails if a call of the neighbour fails or its lease ends. Returns a row for {@link #HEADER}, in milliseconds. */
    String flood(String call) throws Exception {
        String noisy = "noisy" + ROWS.incrementAndGet();
        String quiet = "quiet" + ROWS.get();
        create(noisy, quiet);
        Floods.Flood flood = Floods.of(call);
        String path = Objects.requireNonNull(Floods.pathsByCall().get(call));
        List<PortClient> connections = new ArrayList<>();
        try {
            connections.add(Neighbour.signIn(address, noisy + "/root"));
            connections.add(Neighbour.signIn(address, noisy + "/root"));
            CompletableFuture<?> filled = inThread(() -> fill(connections.get(0)));
            try (Neighbour neighbour = new Neighbour(address, quiet, 2)) {
                filled.join();
                List<Double> before = neighbour.write(phase.dividedBy(3));
                alone.addAll(before);
                Phase small = run(neighbour, new Flooders(path, flood.small(), noisy), connections, SMALL_CALLERS);
                Phase costly = run(neighbour, new Flooders(path, flood.costly(), noisy), connections, COSTLY_CALLERS);
                String row = String.format(
                        Locale.ROOT, "| %s | %.1f | %s | %s |", call, p99(before), small.cells(), costly.cells());
                assertThat(Stream.of(small, costly).flatMap(each -> each.outcomes().elementSet().stream()))
                        .as(row)
                        .contains(flood.expected())
                        .doesNotContain(Status.Code.INTERNAL);
                return row;
            }
        } finally {
            connections.forEach(PortClient::closeLater);
            together(Stream.of(noisy, quiet)
                    .map(name -> () -> Keyspaces.of(admin).delete(name).join()));
        }
    }

    private Phase run(Neighbour neighbour, Flooders flooders, List<PortClient> connections, int callers)
            throws Exception {
        Neighbour.Times times;
        try (flooders) {
            flooders.start(connections, callers);
            times = neighbour.work(phase);
        }
        return new Phase(times, TreeMultiset.create(flooders.outcomes()));
    }

    /** Each change of users waits for the next heartbeats, so independent ones are made concurrently. */
    static void together(Stream<Runnable> steps) {
        steps.map(BadNeighbour::inThread).toList().forEach(CompletableFuture::join);
    }

    private static CompletableFuture<?> inThread(Runnable step) {
        return CompletableFuture.runAsync(step, task -> new Thread(task).start());
    }

    private void create(String... names) {
        together(Stream.of(names)
                .map(name -> () -> Keyspaces.of(admin)
                        .create(name, KeyspaceSettings.defaults().withRootPasswordHash(HASH.toStringUtf8()))
                        .join()));
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.getDefaultInstance())
                .build();
        EmbeddedCluster.await(
                PortClient.WAIT,
                () -> admin.admin()
                                .ask(question, PortClient.WAIT)
                                .join()
                                .getAccess()
                                .getServersBehindCount()
                        == 0,
                () -> "the rules on all nodes");
    }

    /** Adds a user with {@link #PASSWORD}. The generated stub lacks the field for its hash. */
    static void addUser(PortClient root, String name) {
        AddedUser user = AddedUser.newBuilder()
                .setName(name)
                .setHashedPassword(HASHED_PASSWORD)
                .build();
        try {
            root.call(AuthGrpc.getUserAddMethod(), AuthUserAddRequest.parseFrom(user.toByteString()));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    /** Creates what the {@link Floods} name: the leader of an election, a lease with many keys, a user and a role. */
    private static void fill(PortClient root) {
        root.ask(LeaseGrpc.getLeaseGrantMethod(), "TTL: 600 ID: 1");
        root.ask(LeaseGrpc.getLeaseGrantMethod(), "TTL: 600 ID: 2");
        root.ask(KVGrpc.getPutMethod(), "key: 'e/1' lease: 1");
        ByteString value = ByteString.copyFromUtf8("x".repeat(256));
        for (int from = 0; from < KEYS; from += KEYS_PER_TXN) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int key = from; key < from + KEYS_PER_TXN; key++) {
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(ByteString.copyFromUtf8("k/" + key))
                        .setValue(value)
                        .setLease(2);
            }
            root.call(KVGrpc.getTxnMethod(), txn.build());
        }
        together(Stream.of(() -> addUser(root, "u"), () -> root.ask(AuthGrpc.getRoleAddMethod(), "name: 'r'")));
        together(Stream.of(
                () -> root.ask(AuthGrpc.getRoleGrantPermissionMethod(), "name: 'r' perm { key: 'g' }"),
                () -> root.ask(AuthGrpc.getUserGrantRoleMethod(), "user: 'u' role: 'r'")));
    }
}
