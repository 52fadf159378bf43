package io.ringkv.cli.keyspace;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.support.restore.UserCopy;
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

    @Option(
            names = "--without-users",
            description = "Copy no users or roles, even if the keyspace is then open to everybody. By default they are"
                    + " copied with their protection, unless the name has users of its own.")
    private boolean withoutUsers;

    private @Nullable UserCopy users;
    private @Nullable RingKvClient client;
    private @Nullable KeyspaceCopy keyspace;

    @Override
    final void begin(RingKvClient client, KeyspaceCopy keyspace) {
        refuseIf(withUsers && withoutUsers, "Give either --with-users or --without-users");
        this.client = client;
        this.keyspace = keyspace;
        users = new UserCopy(client, keyspace.calls(), this::warn);
    }

    protected final RingKvClient client() {
        return Objects.requireNonNull(client);
    }

    final boolean replacesUsers() {
        return withUsers;
    }

    /** See {@link UserCopy#missing}. Users that were left out on request are not missing. */
    final List<String> missingUsers(AccessRules saved, String source) {
        return withoutUsers ? List.of() : Objects.requireNonNull(users).missing(saved, source);
    }

    /**
     * Checks the users of the source, or warns that they stay behind, and ends the access to a former keyspace of the
     * name. Call it before the keyspace is created. Returns the step to run while the keyspace is closed.
     *
     * @param sourceIds as in {@link KeyspaceLives#mayHaveOtherOwner}
     */
    protected final Runnable usersOf(UserCopy.Source source, List<Long> sourceIds) {
        UserCopy copy = Objects.requireNonNull(users);
        KeyspaceRecord former =
                Waits.result(Objects.requireNonNull(keyspace).calls().describe());
        keyspace.replaceOnly(former);
        if (withUsers || (!withoutUsers && copy.wasInterrupted(former, source))) {
            Runnable install = copy.prepare(source);
            endIfDeleted(former);
            if (!lives().mayHaveOtherOwner(former, sourceIds)) {
                return install;
            }
            return () -> {
                lives().endReplaced(former);
                warn(
                        "The name " + name()
                                + " has been used again, and its last keyspace may have been another owner's."
                                + " So its certificates and grants have ended with its users. Issue those that are needed again.");
                install.run();
            };
        }
        lives().requireSameOwner(former, sourceIds);
        if (withoutUsers) {
            copy.omit(source);
        } else if (source.hasUsers()) {
            Runnable install = copy.prepareUnlessOwn(source);
            endIfDeleted(former);
            return install;
        }
        try {
            endIfDeleted(former);
        } catch (RingKvException e) {
            // Without users, a load under a free name needs no manager.
            warn("It could not be checked that the access to a former keyspace " + name() + " has ended. "
                    + e.getMessage());
        }
        return () -> {};
    }

    private void endIfDeleted(KeyspaceRecord former) {
        lives().endIfDeleted(former, KeyspaceEnd.Users.KEEP_IF_LEFT, this::warn);
    }
}
