package io.ringkv.testing.cluster;

import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Starts and kills members on existing data. Unlike {@link EmbeddedCluster}, it does not wait until they are ready. */
public final class StoredMembers implements AutoCloseable {
    private final MemberLinks links = new MemberLinks();
    private final Map<String, Member> running = new TreeMap<>();
    private final MemberStarter starter;
    private final String managerAddresses;

    public StoredMembers(EmbeddedClusterOptions options, String managerAddresses, ServerParts parts) {
        Path directory = Objects.requireNonNull(options.directory());
        this.managerAddresses = managerAddresses;
        this.starter = new MemberStarter(
                options,
                config -> ServerProcess.start(config, parts),
                directory,
                new ClusterTls(directory.resolve("tls"), false),
                links);
    }

    public void start(List<String> names) {
        names.stream()
                .gather(Gatherers.mapConcurrent(
                        names.size(), name -> Map.entry(name, starter.start(name, managerAddresses))))
                .forEach(started -> running.put(started.getKey(), started.getValue()));
    }

    public void kill(List<String> names) {
        for (String name : names) {
            links.withoutRaftLinks(
                    name, Objects.requireNonNull(running.remove(name)).kill());
            links.reservePorts(name);
        }
    }

    public Stream<ServerProcess> servers() {
        return running.values().stream().map(Member::server).filter(Objects::nonNull);
    }

    public Stream<ManagerProcess> managers() {
        return running.values().stream().map(member -> member.manager().get()).filter(Objects::nonNull);
    }

    @Override
    public void close() {
        links.close();
        running.values().forEach(member -> member.close().run());
    }
}
