package io.ringkv.cli.hint;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.KeyspaceReport;
import io.ringkv.cli.output.Sizes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceRecord;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Names the keyspaces when a command for the native keys could be taken to have covered them. */
public final class OmittedKeyspaces {
    public static final String HOW_TO_READ = "To read it, run ringkv export --keyspace NAME.";

    /** A notice must not hold up a command that needs no manager. */
    private static final Duration HINT_TIMEOUT = Duration.ofSeconds(2);

    private static final int NAMED_MAX = 20;

    private OmittedKeyspaces() {}

    /** The open keyspaces that have keys, sorted. Only an admin may ask for them. */
    public static List<KeyspaceRecord> list(RingKvClient client, Duration timeout) {
        return withKeys(KeyspaceCopy.list(Shards.of(client), timeout));
    }

    /** Like {@link #list}, but other users get the leaders' last reports. */
    public static List<KeyspaceRecord> find(RingKvClient client, Duration timeout) {
        try {
            return list(client, timeout);
        } catch (RingKvException e) {
            if (e.family() != ErrorFamily.FORBIDDEN) {
                throw e;
            }
            return reported(client, timeout);
        }
    }

    private static List<KeyspaceRecord> reported(RingKvClient client, Duration timeout) {
        ClusterStatus status = client.blocking().status(ReadOptions.defaults().withTimeout(timeout));
        if (!status.getComplete()) {
            throw new RingKvException(ErrorCode.MANAGER_UNAVAILABLE, "No manager leader answers");
        }
        return withKeys(KeyspaceReport.of(status).keyspaces());
    }

    private static List<KeyspaceRecord> withKeys(List<KeyspaceRecord> keyspaces) {
        return keyspaces.stream()
                .filter(each -> each.getState() == KeyspaceRecord.State.OPEN && each.getKeys() > 0)
                .sorted(Comparator.comparing(KeyspaceRecord::getName))
                .toList();
    }

    /** Warns of the keyspaces, or that they are not known, and returns their names. */
    public static List<String> warn(Supplier<List<KeyspaceRecord>> source, String advice, Consumer<String> output) {
        try {
            List<KeyspaceRecord> keyspaces = source.get();
            keyspaces.stream()
                    .limit(NAMED_MAX)
                    .forEach(each -> output.accept("This leaves out the keyspace " + each.getName() + ", with "
                            + Sizes.count(each.getKeys(), "key") + ". "
                            + advice.replace("NAME", each.getName())));
            if (keyspaces.size() > NAMED_MAX) {
                output.accept("This leaves out further keyspaces; see ringkv keyspace list.");
            }
            return keyspaces.stream().map(KeyspaceRecord::getName).toList();
        } catch (RingKvException e) {
            output.accept("This leaves out any keyspaces, which could not be listed. " + e.getMessage());
            return List.of();
        }
    }

    /** The same as a notice. It goes by the leaders' last reports, which takes one request and no right. */
    public static void hint(RingKvClient client, String advice, Console console) {
        List<String> unused =
                warn(() -> console.quiet() ? List.of() : reported(client, HINT_TIMEOUT), advice, console::say);
    }
}
