package io.ringkv.bench;

import io.ringkv.cli.bench.ProcessCpu;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three etcd members or three RingKV nodes with 2 GiB each, as child processes on loopback. */
final class Members implements AutoCloseable {
    static final int COUNT = 3;
    private static final int HTTP_OFFSET = 3;
    private static final int ETCD_OFFSET = 5;

    private final String system;
    private final String program;
    private final Path out;
    private final int basePort;
    private final Map<Integer, Process> running = new ConcurrentHashMap<>();

    Members(String system, String program, Path out, int basePort) {
        this.system = system;
        this.program = program;
        this.out = out;
        this.basePort = basePort;
    }

    /** The addresses for RingKV's own client. */
    String endpoints() {
        return list(member -> address(member, 0));
    }

    List<InetSocketAddress> etcdPorts() {
        return IntStream.range(0, COUNT)
                .mapToObj(member -> new InetSocketAddress(InetAddress.getLoopbackAddress(), port(member, ETCD_OFFSET)))
                .toList();
    }

    /** Linux divides the CPU among sessions first, so with setsid a member that starts cannot starve the others. */
    void start(int member) throws IOException {
        String name = system + "-" + member;
        Path data = out.resolve("data").resolve(name);
        String clients = "http://" + address(member, ETCD_OFFSET);
        String peers = "http://" + address(member, 0);
        ProcessBuilder builder = system.equals("etcd")
                ? new ProcessBuilder(
                        "setsid",
                        program,
                        "--name=m" + member,
                        "--data-dir=" + data,
                        "--log-level=error",
                        "--listen-client-urls=" + clients,
                        "--advertise-client-urls=" + clients,
                        "--listen-peer-urls=" + peers,
                        "--initial-advertise-peer-urls=" + peers,
                        "--initial-cluster=" + list(other -> "m" + other + "=http://" + address(other, 0)))
                : new ProcessBuilder(
                        "setsid",
                        program,
                        "node",
                        "--data=" + data,
                        "--base-port=" + port(member, 0),
                        "--peers=" + endpoints());
        builder.environment().putAll(Map.of("RINGKV_ETCD_PORT", "+" + ETCD_OFFSET, "RINGKV_MEMORY", "2g"));
        running.put(
                member,
                builder.redirectErrorStream(true)
                        .redirectOutput(Redirect.appendTo(
                                out.resolve("logs").resolve(name + ".log").toFile()))
                        .start());
    }

    void awaitReady(int member) throws Exception {
        URL probe = URI.create(
                        "http://" + address(member, system.equals("etcd") ? ETCD_OFFSET : HTTP_OFFSET) + "/readyz")
                .toURL();
        LoadGenerator.untilStarted(() -> probe.openConnection(Proxy.NO_PROXY).getInputStream())
                .close();
        // Otherwise the load would go to whatever else listens there.
        if (!process(member).isAlive()) {
            throw new IOException("member " + member + " has exited");
        }
    }

    void stop(int member, boolean gracefully) {
        if (gracefully) {
            process(member).destroy();
        } else {
            process(member).destroyForcibly();
        }
        process(member).onExit().join();
    }

    /** The processes that run now. */
    ProcessCpu cpu() {
        return new ProcessCpu(running.values().stream().map(Process::pid).toList());
    }

    private Process process(int member) {
        return Objects.requireNonNull(running.get(member));
    }

    private static String list(IntFunction<String> item) {
        return IntStream.range(0, COUNT).mapToObj(item).collect(Collectors.joining(","));
    }

    private String address(int member, int offset) {
        return "127.0.0.1:" + port(member, offset);
    }

    private int port(int member, int offset) {
        return basePort + 10 * member + offset;
    }

    @Override
    public void close() {
        running.keySet().forEach(member -> stop(member, false));
    }
}
