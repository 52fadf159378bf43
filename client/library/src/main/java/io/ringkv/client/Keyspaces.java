package io.ringkv.client;

import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.KeyspaceEnd.Users;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.rpc.support.Secrets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, limits, lists and deletes the keyspaces that the etcd port serves. It needs the role admin. Thread-safe.
 *
 * <p>Each method is idempotent. A call that has failed may have done a part of its work, and repeating it does the
 * rest. A creation and a deletion of one name must not run at the same time. The futures fail with a
 * {@link RingKvException}. Each call runs on a virtual thread of its own. Cancelling its future does not stop it, but
 * closing the client does.
 */
public final class Keyspaces {
    private static final Logger LOG = LoggerFactory.getLogger(Keyspaces.class);
    /** Of each request. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** For how long a list starts again because shards have split. */
    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(5);

    private static final Executor VIRTUAL_THREADS =
            task -> Thread.ofVirtual().name("ringkv-keyspaces").start(task);

    private final RingKvClient client;
    private final Executor hashing;
    private final RandomGenerator random =
            () -> Secrets.random(Long.BYTES).asReadOnlyByteBuffer().getLong();

    /**
     * The result of {@link #create}.
     *
     * @param isNew false if the keyspace existed before
     */
    public record Creation(KeyspaceInfo keyspace, boolean isNew) {}

    private Keyspaces(RingKvClient client, Executor hashing) {
        this.client = client;
        this.hashing = hashing;
    }

    /** Hashes passwords in the common pool. */
    public static Keyspaces of(RingKvClient client) {
        return of(client, ForkJoinPool.commonPool());
    }

    /** Hashes and checks passwords, which is slow on purpose, in this executor. */
    public static Keyspaces of(RingKvClient client, Executor hashing) {
        return new Keyspaces(client, hashing);
    }

    /**
     * Creates a keyspace unless it exists, and gives it the settings. The root user is set first, so the keyspace never
     * exists without it. A creation with a root user also removes the users that a deleted keyspace of this name has
     * left. One without keeps them, and their protection. Grants that it has to revoke are logged as a warning.
     */
    public CompletableFuture<Creation> create(String name, KeyspaceSettings settings) {
        return start(() -> change(callsOf(name), settings, true));
    }

    /** Gives a keyspace the settings, or fails with {@code KEYSPACE_NOT_FOUND}. */
    public CompletableFuture<KeyspaceInfo> update(String name, KeyspaceSettings settings) {
        return start(() -> change(callsOf(name), settings, false).keyspace());
    }

    /** Describes one keyspace; empty if it does not exist. */
    public CompletableFuture<Optional<KeyspaceInfo>> get(String name) {
        return start(() -> Optional.of(describe(callsOf(name)))
                .filter(found -> found.getState() != State.DELETED)
                .map(KeyspaceInfo::of));
    }

    /** Describes all keyspaces, sorted by name. */
    public CompletableFuture<List<KeyspaceInfo>> list() {
        return start(() -> Waits.retrying(LIST_TIMEOUT, e -> e.code() == ErrorCode.RANGE_CHANGED, this::listOnce));
    }

    /**
     * Deletes a keyspace with its keys, users, roles and the grants in it, and completes with whether it existed. The
     * keys of a large one are removed in the background, and until then {@link #create} fails with {@code UNAVAILABLE}.
     */
    public CompletableFuture<Boolean> delete(String name) {
        return start(() -> {
            KeyspaceCalls calls = callsOf(name);
            KeyspaceRecord found = describe(calls);
            boolean exists = found.getState() == State.OPEN || found.getState() == State.LOADING;
            if (exists) {
                Waits.result(calls.delete(found.getId()));
            }
            // In this order, because the users' deletion ends the protection.
            lives(calls).end(found, exists ? Users.DELETE_ONCE : Users.DELETE_AGAIN);
            return exists;
        });
    }

    /** Runs the work, which blocks, once the client has a shard map. */
    private <T> CompletableFuture<T> start(Supplier<T> work) {
        return client.shardMap().thenApplyAsync(_ -> work.get(), VIRTUAL_THREADS);
    }

    private KeyspaceCalls callsOf(String name) {
        return Shards.of(client).keyspace(name, TIMEOUT);
    }

    private static KeyspaceRecord describe(KeyspaceCalls calls) {
        return Waits.result(calls.describe());
    }

    /**
     * It reads the users first, so that those of a keyspace that is then found deleted cannot be those of a concurrent
     * creation.
     */
    private Creation change(KeyspaceCalls calls, KeyspaceSettings settings, boolean mayCreate) {
        KeyspaceSettings.Root root = settings.root;
        AccessRules own = root == null ? AccessRules.getDefaultInstance() : usersOf(calls.name());
        KeyspaceRecord found = usable(calls, mayCreate);
        if (root == null) {
            lives(calls).endIfDeleted(found, Users.KEEP_IF_LEFT, LOG::warn);
        } else {
            setRoot(calls, found, own, root);
        }
        boolean isNew = createOrLimit(calls, found, settings.limits);
        return new Creation(KeyspaceInfo.of(usable(calls, false)), isNew);
    }

    /** Reads the record of the name. It must be open, or also free if {@code mayCreate}. */
    private static KeyspaceRecord usable(KeyspaceCalls calls, boolean mayCreate) {
        KeyspaceRecord found = describe(calls);
        if (!mayCreate && found.getState() != State.OPEN) {
            throw calls.notFound();
        } else if (found.getState() == State.DELETING) {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence("The keys of the former keyspace " + calls.name() + " are still being deleted")
                    .advice("Try again")
                    .build();
        } else if (found.getState() == State.LOADING) {
            throw new RingKvException(
                    ErrorCode.KEYSPACE_EXISTS,
                    "An import or restore of the keyspace " + calls.name() + " has not ended");
        }
        return found;
    }

    /** Returns whether it has created the keyspace. */
    private boolean createOrLimit(KeyspaceCalls calls, KeyspaceRecord found, KeyspaceLimits limits) {
        if (found.getState() == State.OPEN) {
            Waits.result(calls.setLimitsIfChanged(found.getId(), found.getLimits(), limits));
            return false;
        }
        try {
            Waits.result(calls.createEmpty(found, limits, random));
            return true;
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.KEYSPACE_EXISTS) {
                throw e;
            }
            // Another caller was first.
            return createOrLimit(calls, usable(calls, false), limits);
        }
    }

    private void setRoot(KeyspaceCalls calls, KeyspaceRecord found, AccessRules own, KeyspaceSettings.Root root) {
        KeyspaceMirrors.requireOwnUsers(found);
        String password = root.password();
        PasswordHash hash = password == null
                ? root.hash()
                : Waits.result(CompletableFuture.supplyAsync(() -> hashOf(password, own), hashing));
        lives(calls).endIfDeleted(found, Users.DELETE_ONCE, LOG::warn);
        if (found.getState() == State.DELETED && found.getId() != 0 && hasMoreThanRoot(own)) {
            lives(calls).end(found, Users.DELETE_AGAIN);
        }
        ChangeRequest request = ChangeRequest.newBuilder()
                .setChangeAccess(AccessChange.newBuilder().setName(calls.name()).setSetRoot(hash))
                .setHasEndedFormer(true)
                .build();
        Waits.result(client.admin().change(request, TIMEOUT));
        if (found.getState() == State.OPEN) {
            Waits.result(KeyspaceMirrors.confirmUsers(calls.describe()));
        }
    }

    /** Root's hash stays if it matches the password, because a new one would end root's tokens. Slow. */
    private static PasswordHash hashOf(String password, AccessRules own) {
        return own.getUsersList().stream()
                .filter(user -> user.getName().equals(KeyspaceRules.ROOT))
                .map(User::getPassword)
                .filter(stored -> !stored.getHash().isEmpty()
                        && Passwords.fitsBcrypt(password) == stored.getBcrypt()
                        && Passwords.matches(password, stored))
                .findFirst()
                .orElseGet(() -> Passwords.hashInKeyspace(password));
    }

    private static boolean hasMoreThanRoot(AccessRules own) {
        return Stream.concat(
                        own.getUsersList().stream().map(User::getName),
                        own.getRolesList().stream().map(Role::getName))
                .anyMatch(name -> !name.equals(KeyspaceRules.ROOT));
    }

    /** The keyspace's own users and roles, with the hashes of their passwords. */
    private AccessRules usersOf(String name) {
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.newBuilder().setKeyspace(name).setWithHashes(true))
                .build();
        return KeyspaceRules.of(
                Waits.result(client.admin().ask(question, TIMEOUT)).getAccess().getRules(), name);
    }

    private KeyspaceLives lives(KeyspaceCalls calls) {
        return new KeyspaceLives(client.admin(), calls);
    }

    private List<KeyspaceInfo> listOnce() {
        Shards shards = Shards.of(client);
        ShardMap map = shards.map();
        if (!map.isComplete()) {
            throw new RingKvException(ErrorCode.UNAVAILABLE, "The cluster has no shards yet");
        }
        List<CompletableFuture<List<KeyspaceRecord>>> replies = map.shards().stream()
                .map(shard -> shards.keyspacesIn(shard.id(), shard.range(), TIMEOUT))
                .toList();
        return replies.stream()
                .flatMap(reply -> Waits.result(reply).stream())
                .map(KeyspaceInfo::of)
                .sorted(Comparator.comparing(KeyspaceInfo::name))
                .toList();
    }
}
