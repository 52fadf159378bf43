package io.ringkv.cli.keyspace;

import io.ringkv.cli.command.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.UserCopy;
import io.ringkv.client.operation.KeyspaceCalls;
import io.ringkv.rpc.AccessRules;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class of the commands that fill a keyspace from a source, which may have users. */
public abstract class KeyspaceLoadCommand extends KeyspaceCommand {
    @Option(
            names = "--with-users",
            description =
                    "Replace the keyspace's users and roles by those of the source, and enable authentication if the source has it.")
    private boolean withUsers;

    private @Nullable UserCopy users;
    private @Nullable RingKvClient client;

    @Override
    final void begin(RingKvClient client, KeyspaceCalls calls, Console console) {
        this.client = client;
        users = new UserCopy(client, calls, text -> console.warn("Warning: " + text));
    }

    protected final RingKvClient client() {
        return Objects.requireNonNull(client);
    }

    /** The feature level of the cluster. */
    protected final int level() {
        return Shards.of(client()).map().activeLevel();
    }

    /** See {@link UserCopy#missing}. */
    final List<String> missingUsers(AccessRules saved, String source) {
        return Objects.requireNonNull(users).missing(saved, source);
    }

    /** Checks the users of the source, or warns that they stay behind. Returns the step to run while the keyspace is closed. */
    protected final Runnable usersOf(UserCopy.Source source) {
        UserCopy copy = Objects.requireNonNull(users);
        if (withUsers) {
            return copy.prepare(source);
        }
        copy.omit(source);
        return () -> {};
    }
}
