package io.ringkv.cli.keyspace;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.cli.backup.ConsoleProgress;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.KeyspaceReport;
import io.ringkv.cli.output.Sizes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.support.text.ByteSize;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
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

        @Option(
                names = "--max-txn-ops",
                paramLabel = "N",
                description = "Refuse a transaction with more operations; up to 16384. At first 128.")
        private @Nullable Integer operations;

        @Option(
                names = "--max-request-size",
                paramLabel = "SIZE",
                description = "Refuse a larger request; up to 10MiB. At first 1536KiB.")
        private @Nullable String request;

        @Option(
                names = "--max-rate",
                paramLabel = "N",
                description =
                        "Delay or refuse requests above this number per second, on all nodes together. At first 0, for no limit.")
        private @Nullable Integer rate;

        public KeyspaceLimits limits() {
            KeyspaceLimits.Builder limits = KeyspaceLimits.newBuilder()
                    .setQuotaBytes(bytes("--quota", quota))
                    .setHistoryBytes(bytes("--history-size", history));
            if (operations != null) {
                limits.setTxnOperations(within(
                        "--max-txn-ops",
                        operations,
                        KeyspaceMessages.SMALLEST_TXN_OPERATIONS,
                        KeyspaceMessages.LARGEST_TXN_OPERATIONS));
            }
            if (request != null) {
                limits.setRequestBytes(within(
                        "--max-request-size",
                        bytes("--max-request-size", request),
                        KeyspaceMessages.SMALLEST_REQUEST_BYTES,
                        KeyspaceMessages.LARGEST_REQUEST_BYTES));
            }
            if (rate != null) {
                limits.setRequestsPerSecond(within("--max-rate", rate, 0, Integer.MAX_VALUE));
            }
            return limits.build();
        }

        private static int within(String option, long value, int lowest, int highest) {
            refuseIf(
                    value < lowest || value > highest,
                    option + " is " + value + "; expected " + lowest + " to " + highest);
            return (int) value;
        }

        private static long bytes(String option, @Nullable String text) {
            try {
                long bytes = text == null ? 0 : ByteSize.parse(text).bytes();
                checkArgument(text == null || bytes != 0, "the size must be above 0");
                return bytes;
            } catch (IllegalArgumentException e) {
                throw new RingKvException(ErrorCode.INVALID_ARGUMENT, option + ": " + e.getMessage());
            }
        }
    }

    private @Nullable KeyspaceLives lives;
    private @Nullable Shards shards;
    private Consumer<String> warnings = text -> {};

    protected abstract String name();

    /** Prepares {@link #execute}. */
    void begin(RingKvClient client, KeyspaceCopy keyspace) {}

    /** Does the work, and returns the keyspace as it is then. */
    protected abstract KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception;

    /** The managers' record of the name. Valid in {@link #execute}. */
    final KeyspaceLives lives() {
        return Objects.requireNonNull(lives);
    }

    /** Whether the cluster's feature level has confirmations. Valid in {@link #execute}. */
    final boolean confirmsKeyspaces() {
        return Feature.CONFIRMED_KEYSPACES.isActive(
                Objects.requireNonNull(shards).map().activeLevel());
    }

    /** Prints a warning. Valid in {@link #execute}. */
    final void warn(String text) {
        warnings.accept(text);
    }

    /** Says what was done; empty for nothing. */
    protected abstract String done();

    /** Prints what the command has left undone, or adds it to the JSON document, and returns the exit code. */
    int conclude(Console console, Map<String, @Nullable Object> document) {
        return 0;
    }

    @Override
    protected final Duration defaultTimeout() {
        return TIMEOUT;
    }

    @Override
    protected final int run(RingKvClient client, Console console) throws Exception {
        KeyspaceRecord keyspace;
        try (ConsoleProgress progress = new ConsoleProgress(context().errTerminal(), console::draw)) {
            shards = Shards.of(client);
            KeyspaceCalls calls = shards.keyspace(name(), timeout());
            // Checks the connection and the user's rights before a command reads a large backup or asks for a password.
            calls.describe().get();
            lives = new KeyspaceLives(client.admin(), calls);
            warnings = text -> console.warn("Warning: " + text);
            KeyspaceCopy copy = new KeyspaceCopy(calls, progress);
            begin(client, copy);
            keyspace = execute(copy);
        }
        KeyspaceReport report = new KeyspaceReport(statusOf(client), List.of(keyspace));
        Map<String, @Nullable Object> document = Console.document();
        if (console.json()) {
            document.putAll(report.objects().get(0));
            int exitCode = conclude(console, document);
            console.document(document);
            return exitCode;
        }
        if (!done().isEmpty()) {
            console.line("Keyspace " + name() + " was " + done() + ".");
        }
        if (keyspace.getState() != KeyspaceRecord.State.DELETED) {
            console.table(report.table());
            report.mirrors(1).ifPresent(console::table);
            if (KeyspaceMessages.limitsRequests(keyspace.getLimits())) {
                KeyspaceLimits limits = KeyspaceMessages.withDefaults(keyspace.getLimits());
                console.line("A request may have " + Sizes.bytes(limits.getRequestBytes()) + ", and a transaction "
                        + limits.getTxnOperations() + " operations."
                        + (limits.getRequestsPerSecond() == 0
                                ? ""
                                : " The keyspace serves " + limits.getRequestsPerSecond() + " requests per second."));
            }
        }
        return conclude(console, document);
    }

    /** The status only adds where a keyspace is, so a command succeeds without it. */
    static ClusterStatus statusOf(RingKvClient client) {
        return client.status(ReadOptions.defaults())
                .exceptionally(failure -> ClusterStatus.getDefaultInstance())
                .join();
    }
}
