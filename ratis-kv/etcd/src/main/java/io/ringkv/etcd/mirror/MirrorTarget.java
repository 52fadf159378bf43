package io.ringkv.etcd.mirror;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.UserCopy;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.operation.KeyspaceCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.etcd.mirror.MirrorSource.Head;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The keyspace that takes a copy, and its users. The methods block. */
public final class MirrorTarget {
    private final RingKvClient client;
    final KeyspaceCalls calls;
    final KeyspaceCopy copy;
    final RandomGenerator random;
    private final UserCopy users;
    private @Nullable AccessRules installed;

    /** The random source must be thread-safe. */
    public MirrorTarget(RingKvClient client, KeyspaceCopy copy, RandomGenerator random, Consumer<String> warnings) {
        this.random = random;
        this.client = client;
        this.calls = copy.calls();
        this.copy = copy;
        this.users = new UserCopy(client, calls, warnings);
    }

    String name() {
        return calls.name();
    }

    int level() {
        return Shards.of(client).map().activeLevel();
    }

    KeyspaceRecord describe() {
        return Waits.result(calls.describe());
    }

    /** Returns the revision of the keyspace after the step. */
    long send(long id, MirrorStep.Builder step) {
        return Waits.result(calls.mirror(id, step.build(), random)).getNumber();
    }

    /** Deletes the parts of an incomplete copy. */
    KeyspaceRecord discardCopy(KeyspaceRecord keyspace, long owner) {
        KeyspaceRecord now = keyspace;
        while (now.getMirror().hasCopy() || now.getMirror().getParts() > 0) {
            send(keyspace.getId(), MirrorStep.newBuilder().setOwner(owner).setDiscard(true));
            now = describe();
        }
        return now;
    }

    /** Refuses a source that is this keyspace, or its mirror. */
    void requireOther(Head head) {
        long own = MirrorSource.idOf(Shards.of(client).map(), name());
        boolean isMirror = head.keyspace().hasMirror()
                && head.keyspace().getMirror().getSource().getId() == own;
        if (isMirror || head.source().getId() == own) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The source, " + KeyspaceMirrors.describe(head.source()) + ", is "
                            + (isMirror ? "a mirror of " : "") + "the keyspace " + name() + " itself")
                    .advice("Name another source, or the target's cluster with --endpoints")
                    .build();
        }
    }

    /** Makes {@link #prepareUsers} read the keyspace's users again. */
    void forgetUsers() {
        installed = null;
    }

    /** Like {@link #prepareUsers} for a keyspace that has yet to open, whose protection may not have reached all servers. */
    Runnable prepareFirstUsers(AccessRules wanted) {
        AccessRules present = readUsers();
        installed = present.toBuilder()
                .setEnabled(present.getEnabled() && wanted.getUsersCount() == 0)
                .build();
        return prepareUsers(wanted);
    }

    private AccessRules readUsers() {
        return KeyspaceRules.of(SourceCluster.rules(client, name(), calls.timeout()), name());
    }

    /** Checks the users of the source, and returns the step that installs them unless the keyspace has them. */
    Runnable prepareUsers(AccessRules wanted) {
        if (installed == null) {
            installed = readUsers();
        }
        boolean isProtected = installed.getEnabled();
        // The protection never ends, so a source without it is no difference.
        AccessRules result = wanted.toBuilder()
                .setEnabled(wanted.getEnabled() || isProtected)
                .build();
        if (result.equals(installed)) {
            return () -> {};
        }
        Runnable install = users.prepare(new UserCopy.Source() {
            @Override
            public boolean hasUsers() {
                return true;
            }

            /** Only a new protection waits for all servers. Otherwise, one that is down would stop the mirror. */
            @Override
            public AccessRules users() {
                return wanted.toBuilder()
                        .setEnabled(wanted.getEnabled() && !isProtected)
                        .build();
            }
        });
        return () -> {
            if (!describe().hasMirror()) {
                throw new RingKvException(
                        ErrorCode.CONDITION_FAILED, "The keyspace " + name() + " is no longer a mirror");
            }
            install.run();
            installed = result;
        };
    }
}
