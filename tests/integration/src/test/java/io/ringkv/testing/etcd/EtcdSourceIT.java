package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.EtcdProcess.etcdctl;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.WatchGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.DivergedException;
import io.ringkv.mirror.etcd.EtcdSource;
import io.ringkv.mirror.etcd.MemberProcesses;
import io.ringkv.rpc.MirrorStep.Revision;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a source chooses among the members of real etcds, and where it gets their past revisions. */
@Tag("system")
final class EtcdSourceIT {
    private static final String SNAPSHOTS = "grpc_server_started_total\\{grpc_method=\"Snapshot\".*";

    private final Path directory;
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    EtcdSourceIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T kept(T resource) {
        opened.push(resource);
        return resource;
    }

    private EtcdProcess etcd(String name) {
        return kept(new EtcdProcess(directory.resolve(name)));
    }

    private PortClient clientOf(String address) {
        return kept(new PortClient(address, Optional.empty()));
    }

    private EtcdSource sourceAt(String... addresses) {
        return sourceAs(AuthenticateRequest.getDefaultInstance(), addresses);
    }

    private EtcdSource sourceAs(AuthenticateRequest user, String... addresses) {
        EtcdSource source = new EtcdSource(
                String.join(",", addresses),
                Stream.of(addresses).map(each -> clientOf(each).channel()).toList(),
                new MemberProcesses(Optional.empty()),
                user,
                PortClient.WAIT,
                NanoClock.system());
        opened.push(source::disconnect);
        return source;
    }

    private static void assertFails(Runnable call, ErrorCode code, String text) {
        assertThatThrownBy(call::run)
                .hasMessageContaining(text)
                .isInstanceOfSatisfying(
                        RingKvException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    private static List<Revision> revisions(EtcdSource source, long after, long last) {
        List<Revision> all = new ArrayList<>();
        while (after + all.size() < last) {
            all.addAll(source.revisions(after + all.size(), last));
        }
        return all;
    }

    @Test
    void skipsALearnerAndAnAddressThatIsDown() {
        EtcdProcess voter = etcd("voter");
        EtcdProcess learner = kept(voter.addLearner(directory.resolve("learner")));
        long revision = clientOf(voter.address).put("a", "1");
        EtcdSource source = sourceAt(learner.address, "127.0.0.1:" + ClusterPorts.freeBase("127.0.0.1"), voter.address);

        assertThat(source.revisions(revision - 1, revision)).hasSize(1);
        assertFails(sourceAt(learner.address)::head, ErrorCode.UNAVAILABLE, "not supported for learner");
    }

    @Test
    void neverTurnsToAnotherCluster() throws IOException {
        EtcdProcess own = etcd("own");
        EtcdProcess other = etcd("other");
        TcpProxy proxy = kept(new TcpProxy(List.of(own.address)));
        EtcdSource listed = sourceAt(own.address, other.address);
        EtcdSource proxied = sourceAt(proxy.address());
        assertThat(listed.head().source().getId())
                .isEqualTo(proxied.head().source().getId());

        own.stop();
        assertFails(listed::head, ErrorCode.UNAVAILABLE, "Cannot read etcd");
        assertFails(listed::head, ErrorCode.UNAVAILABLE, "another etcd cluster answers");
        assertFails(() -> listed.raise(7), ErrorCode.UNAVAILABLE, "another etcd cluster answers");

        proxy.switchTo(List.of(other.address));
        assertFails(() -> proxied.raise(7), ErrorCode.UNAVAILABLE, "Cannot read etcd");
        assertFails(proxied::head, ErrorCode.WRONG_CLUSTER, "is no longer the cluster");
        assertThat(sourceAt(other.address).alarms()).isEmpty();
    }

    @Test
    void failsOnceWhenItTurnsToAnotherMember() {
        List<EtcdProcess> members = EtcdProcess.three(directory);
        members.forEach(this::kept);
        EtcdSource source = sourceAt(members.stream().map(each -> each.address).toArray(String[]::new));
        long revision = clientOf(members.get(1).address).put("a", "1");
        assertThat(source.countKeys(source.head().revision())).isOne();

        members.get(0).stop();
        assertFails(() -> source.countKeys(revision), ErrorCode.UNAVAILABLE, "Cannot read etcd");
        assertThat(source.revisions(revision - 1, revision)).hasSize(1);
    }

    @Test
    void everyCallNoticesAnEtcdThatWasRebuiltWithTheSameId() {
        EtcdProcess first = etcd("first");
        int port = HostPort.parse(first.address).port();
        List<Consumer<EtcdSource>> calls = List.of(
                EtcdSource::head,
                EtcdSource::alarms,
                source -> source.users(true),
                source -> source.leases(lease -> false),
                source -> source.lookUp(List.of(1L)),
                source -> source.oldestFrom(5),
                source -> source.readKeys(5, key -> {}),
                source -> source.deletionsAt(2),
                source -> source.revisions(1, 2),
                source -> source.raise(7));
        List<EtcdSource> sources =
                calls.stream().map(call -> sourceAt(first.address)).toList();
        long id = sources.get(0).head().source().getId();
        sources.forEach(source -> source.countKeys(1));

        first.stop();
        EtcdProcess second = kept(new EtcdProcess(directory.resolve("second"), port));
        clientOf(second.address).put("a", "1");

        for (int i = 0; i < calls.size(); i++) {
            EtcdSource source = sources.get(i);
            Consumer<EtcdSource> call = calls.get(i);
            assertFails(() -> call.accept(source), ErrorCode.UNAVAILABLE, "the connection was lost");
            assertThat(source.head().source().getId()).isEqualTo(id);
        }
        // Another thread may be in the middle of a step, and must learn what only the poll has seen.
        assertFails(sources.get(0)::alarms, ErrorCode.UNAVAILABLE, "the connection was lost");
        sources.forEach(source -> assertThat(source.alarms()).isEmpty());
    }

    @Test
    void reportsThatAFencedEtcdChecksRightsOnlyIfItDoes() {
        EtcdProcess etcd = etcd("etcd");
        etcdctl(directory, etcd.address, "user add root:secret");
        etcdctl(directory, etcd.address, "auth enable");
        EtcdSource source = sourceAs(user("root"), etcd.address);
        boolean checks = source.checksRightsWhenFenced();
        PortClient anonymous = clientOf(etcd.address);
        assertThat(mayListUsers(anonymous)).isFalse();

        source.raise(7);
        assertThat(mayListUsers(anonymous)).isEqualTo(!checks);
        source.lift(7);
        assertThat(mayListUsers(anonymous)).isFalse();
    }

    private static AuthenticateRequest user(String name) {
        return AuthenticateRequest.newBuilder()
                .setName(name)
                .setPassword("secret")
                .build();
    }

    private static boolean mayListUsers(PortClient port) {
        try {
            port.ask(AuthGrpc.getUserListMethod(), "");
            return true;
        } catch (StatusRuntimeException refused) {
            assertThat(refused).hasMessageContaining("user name is empty");
            return false;
        }
    }

    @Test
    void aSnapshotGivesTheRevisionsThatAnOpenWatchHasCollected() {
        EtcdProcess etcd = etcd("etcd");
        PortClient port = clientOf(etcd.address);
        port.put("gone", "1");
        port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'gone'");
        long start = 3;
        EtcdSource copying = sourceAt(etcd.address);
        Optional<List<ByteString>> gone = Optional.of(List.of(ByteString.copyFromUtf8("gone")));
        assertThat(copying.deletionsAt(start).keys()).isEqualTo(gone);

        // More than the memory of the source and the buffers of etcd hold, as during a long copy.
        MirrorHistoriesIT.fill(port, "many/", 10_000, 0);
        port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'many/' range_end: 'many0'");
        long last = 0;
        for (int i = 0; i < 3_000; i++) {
            last = port.put("k" + i % 7, i + "x".repeat(8_000));
        }
        assertThat(etcd.metric("etcd_debugging_mvcc_slow_watcher_total")).isZero();
        List<Revision> watched = revisions(copying, start, last);
        assertThat(etcd.metric(SNAPSHOTS)).isZero();

        EtcdSource resuming = sourceAt(etcd.address);
        assertThat(resuming.deletionsAt(start).keys()).isEqualTo(gone);
        long next = port.put("after", "the snapshot");
        assertThat(revisions(resuming, start, next))
                .startsWith(watched.toArray(Revision[]::new))
                .hasSize(watched.size() + 1);
        assertThat(etcd.metric(SNAPSHOTS)).isOne();

        port.ask(KVGrpc.getCompactMethod(), "revision: " + (start + 1));
        assertThatThrownBy(() -> sourceAt(etcd.address).revisions(start, next))
                .isInstanceOf(DivergedException.class)
                .hasMessageContaining("has compacted");
    }

    @Test
    void aWatchThatHasFallenBehindGetsASuccessorWithoutAGap() {
        EtcdProcess etcd = etcd("etcd");
        PortClient writer = clientOf(etcd.address);
        CompletableFuture<Void> mayRead = new CompletableFuture<>();
        AtomicInteger watches = new AtomicInteger();
        ClientInterceptor stalling = new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                if (!method.equals(WatchGrpc.getWatchMethod())) {
                    return next.newCall(method, options);
                }
                watches.incrementAndGet();
                return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                    @Override
                    public void request(int replies) {
                        var unused = mayRead.thenRun(() -> super.request(replies));
                    }
                };
            }
        };
        EtcdSource source = new EtcdSource(
                etcd.address,
                List.of(ClientInterceptors.intercept(clientOf(etcd.address).channel(), stalling)),
                new MemberProcesses(Optional.empty()),
                AuthenticateRequest.getDefaultInstance(),
                PortClient.WAIT,
                NanoClock.system());
        opened.push(source::disconnect);
        source.deletionsAt(1);
        IntStream.range(0, 4_000).forEach(each -> writer.put("k", "x".repeat(8_000)));

        mayRead.complete(null);
        List<Revision> read = new ArrayList<>(revisions(source, 1, 4_001));
        read.addAll(revisions(source, 4_001, writer.put("k", "after")));

        assertThat(watches).hasValue(2);
        assertThat(read)
                .map(Revision::getNumber)
                .isEqualTo(LongStream.rangeClosed(2, 4_002).boxed().toList());
    }

    @Test
    void aUserWhoGetsNoSnapshotWatchesOnlyAShortHistory() {
        EtcdProcess etcd = etcd("etcd");
        PortClient port = clientOf(etcd.address);
        for (int i = 0; i < 1_200; i++) {
            port.put("k", "x".repeat(8_000));
        }
        for (String words : List.of(
                "user add root:secret",
                "user add reader:secret",
                "role add reader",
                "role grant-permission reader read  --prefix",
                "user grant-role reader reader",
                "auth enable")) {
            etcdctl(directory, etcd.address, words);
        }
        EtcdSource source = sourceAs(user("reader"), etcd.address);
        long head = source.head().revision();

        long start = source.historyFrom(1);
        assertThat(start).isBetween(head - (4 << 20) / 8_000, head - 1);
        assertThat(revisions(source, start, head)).hasSize((int) (head - start));
        assertThatThrownBy(() -> source.revisions(1, head))
                .isInstanceOf(DivergedException.class)
                .hasMessageContaining("needs the role root");
    }
}
