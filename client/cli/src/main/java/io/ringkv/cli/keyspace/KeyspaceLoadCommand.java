package io.ringkv.cli.keyspace;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.UserCopy;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.operation.KeyspaceCalls;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.KeyspaceRecord;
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
    private @Nullable KeyspaceCalls calls;

    @Override
    final void begin(RingKvClient client, KeyspaceCalls calls) {
        this.client = client;
        this.calls = calls;
        users = new UserCopy(client, calls, this::warn);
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

    /**
     * Checks the users of the source, or warns that they stay behind, and ends the access to a former keyspace of the
     * name. Call it before the keyspace is created. Returns the step to run while the keyspace is closed.
     */
    protected final Runnable usersOf(UserCopy.Source source) {
        UserCopy copy = Objects.requireNonNull(users);
        if (withUsers) {
            Runnable install = copy.prepare(source);
            endFormer();
            return install;
        }
        copy.omit(source);
        try {
            endFormer();
        } catch (RingKvException e) {
            // Without users, a load needs no manager.
            warn("It could not be checked that the access to a former keyspace " + name() + " has ended. "
                    + e.getMessage());
        }
        return () -> {};
    }

    /**
     * Like {@link #usersOf(UserCopy.Source)}, for a backup of the same name. An empty keyspace that was created after the
     * deletion of the saved one may be another owner's, so its access ends with its users.
     */
    protected final Runnable usersOf(UserCopy.Source source, List<Long> savedIds) {
        Runnable install = usersOf(source);
        if (!withUsers) {
            return install;
        }
        KeyspaceRecord present = Waits.result(Objects.requireNonNull(calls).describe());
        if (present.getState() == KeyspaceRecord.State.DELETED || !Waits.result(lives().hasEnded(savedIds))) {
            return install;
        }
        return () -> {
            Waits.result(lives().endReplaced(present.getId()));
            warn("The empty keyspace " + name() + " was created after the one in the backup was deleted, so its"
                    + " certificates and grants have ended.");
            install.run();
        };
    }

    private void endFormer() {
        KeyspaceRecord former = Waits.result(Objects.requireNonNull(calls).describe());
        Waits.result(lives().endIfDeleted(former, KeyspaceEnd.Users.KEEP_IF_LEFT, this::warn));
    }
}
