package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.ringkv.common.Await;
import io.ringkv.common.Prerequisites;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.compat.PortRequests;
import io.ringkv.testing.process.ClusterPorts;
import io.ringkv.testing.process.CommandRun;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A real etcd member. {@code -Dringkv.etcd=FILE} takes another version. */
final class EtcdProcess implements AutoCloseable {
    final String address;
    private final CommandRun process;

    /** Starts it on a data directory, which may be new or restored, and waits until it serves. */
    EtcdProcess(Path data) {
        this(data, ClusterPorts.freeBase("127.0.0.1"));
    }

    /** The same with this client port. The next one is its peer port. */
    EtcdProcess(Path data, int port, String... flags) {
        this(data, port, List.of(port), flags);
        awaitServing();
    }

    private EtcdProcess(Path data, int port, List<Integer> members, String... flags) {
        address = "127.0.0.1:" + port;
        IntFunction<String> peers = member -> "http://127.0.0.1:" + (member + 1);
        IntFunction<String> name = member -> members.size() == 1 ? "default" : "member" + member;
        List<String> command = new ArrayList<>(List.of(
                Objects.requireNonNullElseGet(
                        System.getProperty("ringkv.etcd"),
                        () -> Prerequisites.program("etcd").toString()),
                "--name=" + name.apply(port),
                "--data-dir=" + data,
                "--bcrypt-cost=4",
                "--unsafe-no-fsync",
                "--listen-client-urls=http://" + address,
                "--advertise-client-urls=http://" + address,
                "--listen-peer-urls=" + peers.apply(port),
                "--initial-advertise-peer-urls=" + peers.apply(port),
                "--initial-cluster="
                        + members.stream()
                                .map(member -> name.apply(member) + "=" + peers.apply(member))
                                .collect(Collectors.joining(","))));
        command.addAll(List.of(flags));
        process = CommandRun.start(Objects.requireNonNull(data.getParent()), Map.of(), command);
    }

    /** Adds a learner to an etcd of one member. The caller closes it. */
    EtcdProcess addLearner(Path data) {
        int port = ClusterPorts.freeBase("127.0.0.1");
        etcdctl(
                Objects.requireNonNull(data.getParent()),
                address,
                "member add member" + port + " --learner --peer-urls=http://127.0.0.1:" + (port + 1));
        EtcdProcess learner = new EtcdProcess(
                data, port, List.of(HostPort.parse(address).port(), port), "--initial-cluster-state=existing");
        learner.awaitServing();
        return learner;
    }

    /** The sum of the metrics whose lines match this pattern up to their values. */
    double metric(String pattern) {
        return PortRequests.http(address, "GET /metrics", HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.matches(pattern + " .*"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce(Double::sum)
                .orElseThrow();
    }

    /** Starts a cluster of three members, which the caller closes. */
    static List<EtcdProcess> three(Path directory) {
        int base = ClusterPorts.freeBase("127.0.0.1");
        List<Integer> ports = List.of(base, base + 2, base + 4);
        List<EtcdProcess> members = ports.stream()
                .map(port -> new EtcdProcess(directory.resolve("etcd" + port), port, ports))
                .toList();
        try {
            members.forEach(EtcdProcess::awaitServing);
        } catch (RuntimeException | AssertionError e) {
            members.forEach(EtcdProcess::close);
            throw e;
        }
        return members;
    }

    private void awaitServing() {
        try {
            Await.until("etcd serves", () -> process.said().contains("ready to serve client requests"), process::said);
        } catch (RuntimeException | AssertionError e) {
            process.close();
            throw e;
        }
    }

    /** Runs etcdctl, which must succeed, and returns its standard output. The directory takes its logs. */
    static String etcdctl(Path directory, String address, String words) {
        List<String> command = new ArrayList<>(List.of(
                Prerequisites.program("etcdctl").toString(),
                "--endpoints=" + address,
                "--dial-timeout=60s",
                "--command-timeout=60s"));
        command.addAll(List.of(words.split(" ", -1)));
        try (CommandRun run = CommandRun.start(directory, Map.of(), command)) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            return run.out();
        }
    }

    /** The revision, all keys with their revisions and leases, and the ids of the leases. */
    static List<Object> contentOf(Path directory, String address) {
        JsonObject reply = JsonParser.parseString(etcdctl(directory, address, "get --from-key \001 -w json"))
                .getAsJsonObject();
        Stream<String> leases = etcdctl(directory, address, "lease list").lines();
        return List.of(
                reply.getAsJsonObject("header").get("revision").getAsString(),
                String.valueOf(reply.get("kvs")),
                leases.sorted().toList());
    }

    /** Stops it cleanly, so that its database file has all writes. */
    void stop() {
        process.process().destroy();
        process.exitCode();
    }

    @Override
    public void close() {
        process.close();
    }
}
