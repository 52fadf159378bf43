package io.ringkv.cli.backup;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.archive.FollowEvents;
import io.ringkv.support.archive.FollowOptions;
import io.ringkv.support.archive.Follower;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv backup follow DIR}. */
@Command(
        name = "follow",
        description = {
            "Back up continuously, so that any minute can be restored.",
            "Copies all keys into an archive, and then every change. Writes pause briefly for each point. After a restart it continues at the newest point."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv backup follow /backups/archive --keep 7d --metrics 127.0.0.1:7409",
            "  ringkv backup follow /backups/archive --once"
        })
public final class BackupFollowCommand extends ClientCommand {
    @Parameters(
            index = "0",
            paramLabel = "DIR",
            description = "A new or empty directory, or an archive of this cluster.")
    private Path directory = Path.of("");

    @Option(
            names = "--point-every",
            paramLabel = "TIME",
            description =
                    "How often to add a restorable point; at least 1s. With --once, how often you run the command. Default: 1m.")
    private Duration pointEvery = Duration.ofMinutes(1);

    @Option(
            names = "--keep",
            paramLabel = "TIME",
            description =
                    "How far back a restore can go. Older points are deleted. The archive stores it. Default: the stored one, or 7d; with --once, nothing is deleted.")
    private @Nullable Duration keep;

    @Option(names = "--once", description = "End after the first new point.")
    private boolean once;

    @Option(
            names = "--metrics",
            paramLabel = "HOST:PORT",
            description = "Serve /metrics for Prometheus here, without TLS or authentication.")
    private @Nullable String metrics;

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(60);
    }

    @Override
    @SuppressWarnings("try") // The metrics are used through their address.
    protected int run(RingKvClient client, Console console) {
        refuseIf(
                pointEvery.toSeconds() < 1 || (keep != null && keep.toSeconds() < 1),
                "--point-every and --keep must be at least 1s");
        refuseIf(
                BackupInput.isStream(directory),
                "An archive needs a directory; for a stream, use ringkv backup create -");
        ConsoleProgress progress = new ConsoleProgress(context().errTerminal(), console::draw);
        EventLoops loops = startLoops("ringkv-backup");
        List<HostPort> endpoints = clientOptions().build().endpoints();
        Connection connection = new Connection(client);
        Report report = new Report(
                console,
                progress,
                time -> BackupNotice.send(
                        loops,
                        endpoints,
                        connection.client.blocking().shardMap(),
                        Duration.between(time, context().clock().instant())));
        Follower follower =
                new Follower(connection::next, new FollowOptions(pointEvery, keep, timeout(), once), report);
        try (loops;
                connection;
                progress;
                FollowMetrics served = metrics == null
                        ? null
                        : new FollowMetrics(HostPort.parse(metrics), follower::newestPoint, report.gaps::get)) {
            follower.run(directory, context().clock(), new SecureRandom(), progress.ofAllData(client));
        }
        return report.closedMirrors.isEmpty() ? 0 : ExitCode.FAILURE.value();
    }

    /** Gives out the command's client, and then new ones. */
    private final class Connection implements AutoCloseable {
        volatile RingKvClient client;
        private boolean isUsed;

        Connection(RingKvClient first) {
            client = first;
        }

        Shards next() {
            if (isUsed) {
                close();
                client = context().connector().apply(clientOptions().build());
            }
            isUsed = true;
            return Shards.of(client);
        }

        @Override
        public void close() {
            if (!context().keepClient()) {
                client.close();
            }
        }
    }

    private static final class Report implements FollowEvents {
        final AtomicLong gaps = new AtomicLong();
        volatile List<String> closedMirrors = List.of();
        private final Console console;
        private final ConsoleProgress progress;
        private final Consumer<Instant> servers;

        /** Each kind of failure is printed once between two points. */
        private final Set<ErrorCode> printed = EnumSet.noneOf(ErrorCode.class);

        Report(Console console, ConsoleProgress progress, Consumer<Instant> servers) {
            this.servers = servers;
            this.console = console;
            this.progress = progress;
        }

        @Override
        public synchronized void closedMirrors(List<String> names) {
            if (!names.equals(closedMirrors)) {
                Backup.leftOut(0, names, names).forEach(sentence -> console.warn("Warning: " + sentence));
            }
            closedMirrors = names;
        }

        @Override
        public synchronized void point(int number, Instant time) {
            progress.close();
            printed.clear();
            if (console.json()) {
                Map<String, @Nullable Object> document = Console.document();
                document.put("point", number);
                document.put("time", time.toString());
                console.jsonLine(document);
            } else {
                console.line("Point " + number + " at " + time);
            }
            console.flush();
            servers.accept(time);
        }

        @Override
        public synchronized void gap(String description) {
            gaps.incrementAndGet();
            console.warn("Warning: " + description);
        }

        @Override
        public synchronized void failed(RingKvException failure) {
            if (printed.add(failure.code())) {
                console.warn("Retrying after " + failure.getMessage());
            }
        }
    }
}
