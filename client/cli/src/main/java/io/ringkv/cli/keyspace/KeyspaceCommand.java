package io.ringkv.cli.keyspace;

import io.ringkv.cli.ClientCommand;
import io.ringkv.cli.Console;
import io.ringkv.cli.backup.ConsoleProgress;
import io.ringkv.cli.output.KeyspaceReport;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.operation.KeyspaceCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.ByteSize;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class of the commands that work on one keyspace and then describe it. */
public abstract class KeyspaceCommand extends ClientCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The options that set limits. */
    public static final class LimitOptions {
        @Option(
                names = "--quota",
                paramLabel = "SIZE",
                description = "Refuse puts above this size of keys and values. At first 1GiB.")
        private @Nullable String quota;

        @Option(
                names = "--history-size",
                paramLabel = "SIZE",
                description = "Compact by itself above this size of the history. At first 512MiB.")
        private @Nullable String history;

        public KeyspaceLimits limits() {
            return KeyspaceLimits.newBuilder()
                    .setQuotaBytes(bytes("--quota", quota))
                    .setHistoryBytes(bytes("--history-size", history))
                    .build();
        }

        private static long bytes(String option, @Nullable String text) {
            try {
                long bytes = text == null ? 0 : ByteSize.parse(text).bytes();
                if (text != null && bytes == 0) {
                    throw new IllegalArgumentException("the size must be above 0");
                }
                return bytes;
            } catch (IllegalArgumentException e) {
                throw new RingKvException(ErrorCode.INVALID_ARGUMENT, option + ": " + e.getMessage());
            }
        }
    }

    protected abstract String name();

    /** Does the work, and returns the keyspace as it is then. */
    protected abstract KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception;

    /** Says what was done; empty for nothing. */
    protected abstract String done();

    @Override
    protected final Duration defaultTimeout() {
        return TIMEOUT;
    }

    @Override
    protected final int run(RingKvClient client, Console console) throws Exception {
        KeyspaceRecord keyspace;
        try (ConsoleProgress progress = new ConsoleProgress(context().errTerminal(), console::draw)) {
            KeyspaceCalls calls = Shards.of(client).keyspace(name(), timeout());
            // Checks the connection and the user's rights before a command reads a large backup or asks for a password.
            calls.describe().get();
            keyspace = execute(new KeyspaceCopy(calls, progress));
        }
        KeyspaceReport report = new KeyspaceReport(statusOf(client), List.of(keyspace));
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.putAll(report.objects().get(0));
            console.document(document);
            return 0;
        }
        if (!done().isEmpty()) {
            console.line("Keyspace " + name() + " was " + done() + ".");
        }
        if (keyspace.getState() != KeyspaceRecord.State.DELETED) {
            console.table(report.table());
        }
        return 0;
    }

    /** The status only adds where a keyspace is, so a command succeeds without it. */
    static ClusterStatus statusOf(RingKvClient client) {
        return client.status(ReadOptions.defaults())
                .exceptionally(failure -> ClusterStatus.getDefaultInstance())
                .join();
    }
}
