package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.ringkv.common.Await;
import io.ringkv.common.Prerequisites;
import io.ringkv.testing.process.ClusterPorts;
import io.ringkv.testing.process.CommandRun;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** A real etcd with one member. */
final class EtcdProcess implements AutoCloseable {
    final String address;
    private final CommandRun process;

    /** Starts it on a data directory, which may be new or restored, and waits until it serves. */
    EtcdProcess(Path data) {
        int port = ClusterPorts.freeBase("127.0.0.1");
        address = "127.0.0.1:" + port;
        String peers = "http://127.0.0.1:" + (port + 1);
        Path directory = Objects.requireNonNull(data.getParent());
        process = CommandRun.start(
                directory,
                Map.of(),
                List.of(
                        Prerequisites.program("etcd").toString(),
                        "--data-dir=" + data,
                        "--bcrypt-cost=4",
                        "--unsafe-no-fsync",
                        "--listen-client-urls=http://" + address,
                        "--advertise-client-urls=http://" + address,
                        "--listen-peer-urls=" + peers,
                        "--initial-advertise-peer-urls=" + peers,
                        "--initial-cluster=default=" + peers));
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
