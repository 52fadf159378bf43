package io.ringkv.client;

import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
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
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, limits, lists and deletes the keyspaces that the etcd port serves. It needs the role admin. Thread-safe.
 *
 * <p>Each method is idempotent. A call that has failed may have done a part of its work, and repeating it does the
 * rest. A creation and a deletion of one name must not run at the same time. The futures fail with a
 * {@link RingKvException}.
 */
public final class Keyspaces {
    private static final Logger LOG = LoggerFactory.getLogger(Keyspaces.class);
    /** Of each request. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final int LIST_ATTEMPTS = 50;
    private static final long LIST_RETRY_MILLIS = 100;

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
        return change(name, settings, true);
    }

    /** Gives a keyspace the settings, or fails with {@code KEYSPACE_NOT_FOUND}. */
    public CompletableFuture<KeyspaceInfo> update(String name, KeyspaceSettings settings) {
        return change(name, settings, false).thenApply(Creation::keyspace);
    }

    /** Describes one keyspace; empty if it does not exist. */
    public CompletableFuture<Optional<KeyspaceInfo>> get(String name) {
        return with(name, KeyspaceCalls::describe)
                .thenApply(found -> Optional.of(found)
                        .filter(each -> each.getState() != State.DELETED)
                        .map(KeyspaceInfo::of));
    }

    /** Describes all keyspaces, sorted by name. */
    public CompletableFuture<List<KeyspaceInfo>> list() {
        return list(LIST_ATTEMPTS);
    }

    /**
     * Deletes a keyspace with its keys, users, roles and the grants in it, and completes with whether it existed. The
     * keys of a large one are removed in the background, and until then {@link #create} fails with {@code UNAVAILABLE}.
     */
    public CompletableFuture<Boolean> delete(String name) {
        return with(
                name,
                calls -> calls.describe().thenCompose(found -> {
                    boolean exists = found.getState() == State.OPEN || found.getState() == State.LOADING;
                    CompletableFuture<?> deleted = exists ? calls.delete(found.getId()) : CompletableFuture.allOf();
                    // In this order, because the users' deletion ends the protection.
                    return deleted.thenCompose(
                                    done -> lives(calls).end(found, exists ? Users.DELETE_ONCE : Users.DELETE_AGAIN))
                            .thenApply(done -> exists);
                }));
    }

    private <T> CompletableFuture<T> with(String name, Function<KeyspaceCalls, CompletableFuture<T>> work) {
        return client.shardMap()
                .thenCompose(known -> work.apply(Shards.of(client).keyspace(name, TIMEOUT)));
    }

    /**
     * It reads the users first, so that those of a keyspace that is then found deleted cannot be those of a concurrent
     * creation.
     */
    private CompletableFuture<Creation> change(String name, KeyspaceSettings settings, boolean mayCreate) {
        KeyspaceSettings.Root root = settings.root;
        return with(
                name,
                calls -> (root == null
                                ? CompletableFuture.completedFuture(AccessRules.getDefaultInstance())
                                : usersOf(name))
                        .thenCompose(rules -> calls.describe().thenCompose(found -> {
                            requireUsable(calls, found, mayCreate);
                            return (root == null
                                            ? lives(calls).endIfDeleted(found, Users.KEEP_IF_LEFT, LOG::warn)
                                            : setRoot(calls, found, rules, root))
                                    .thenCompose(done -> createOrLimit(calls, found, settings.limits));
                        }))
                        .thenCompose(isNew -> calls.describe().thenApply(now -> {
                            requireUsable(calls, now, false);
                            return new Creation(KeyspaceInfo.of(now), isNew);
                        })));
    }

    private static void requireUsable(KeyspaceCalls calls, KeyspaceRecord found, boolean mayCreate) {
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
    }

    private CompletableFuture<Boolean> createOrLimit(KeyspaceCalls calls, KeyspaceRecord found, KeyspaceLimits limits) {
        if (found.getState() == State.OPEN) {
            return calls.setLimitsIfChanged(found.getId(), found.getLimits(), limits)
                    .thenApply(done -> false);
        }
        return calls.createEmpty(found, limits, random)
                .thenApply(id -> true)
                .exceptionallyCompose(failure -> !Futures.hasCode(failure, ErrorCode.KEYSPACE_EXISTS)
                        ? CompletableFuture.failedFuture(failure)
                        : calls.describe().thenCompose(other -> {
                            // Another caller was first.
                            requireUsable(calls, other, false);
                            return createOrLimit(calls, other, limits);
                        }));
    }

    /** A hash that matches the password stays, because a new one would end root's tokens. */
    private CompletableFuture<?> setRoot(
            KeyspaceCalls calls, KeyspaceRecord found, AccessRules rules, KeyspaceSettings.Root root) {
        KeyspaceMirrors.requireOwnUsers(found);
        AccessRules own = KeyspaceRules.of(rules, calls.name());
        PasswordHash stored = own.getUsersList().stream()
                .filter(user -> user.getName().equals(KeyspaceRules.ROOT))
                .map(User::getPassword)
                .findFirst()
                .orElse(PasswordHash.getDefaultInstance());
        boolean hasLeftovers = found.getState() == State.DELETED
                && found.getId() != 0
                && Stream.concat(
                                own.getUsersList().stream().map(User::getName),
                                own.getRolesList().stream().map(Role::getName))
                        .anyMatch(each -> !each.equals(KeyspaceRules.ROOT));
        String password = root.password();
        CompletableFuture<PasswordHash> wanted = password == null
                ? CompletableFuture.completedFuture(root.hash())
                : CompletableFuture.supplyAsync(
                        () -> !stored.getHash().isEmpty()
                                        && Passwords.fitsBcrypt(password) == stored.getBcrypt()
                                        && Passwords.matches(password, stored)
                                ? stored
                                : Passwords.hashInKeyspace(password),
                        hashing);
        return wanted.thenCompose(hash -> lives(calls)
                .endIfDeleted(found, Users.DELETE_ONCE, LOG::warn)
                .thenCompose(done -> hasLeftovers
                        ? lives(calls).end(found, Users.DELETE_AGAIN).thenRun(() -> {})
                        : CompletableFuture.allOf())
                .thenCompose(done -> sendRoot(calls.name(), hash))
                .thenCompose(done -> found.getState() == State.OPEN
                        ? KeyspaceMirrors.confirmUsers(calls.describe())
                        : CompletableFuture.allOf()));
    }

    private CompletableFuture<AccessRules> usersOf(String name) {
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.newBuilder().setKeyspace(name).setWithHashes(true))
                .build();
        return client.admin()
                .ask(question, TIMEOUT)
                .thenApply(answer -> answer.getAccess().getRules());
    }

    private KeyspaceLives lives(KeyspaceCalls calls) {
        return new KeyspaceLives(client.admin(), calls);
    }

    private CompletableFuture<?> sendRoot(String name, PasswordHash hash) {
        ChangeRequest request = ChangeRequest.newBuilder()
                .setChangeAccess(AccessChange.newBuilder().setName(name).setSetRoot(hash))
                .setHasEndedFormer(true)
                .build();
        return client.admin().change(request, TIMEOUT);
    }

    private CompletableFuture<List<KeyspaceInfo>> list(int attempts) {
        return client.shardMap()
                .thenCompose(map -> {
                    if (!map.isComplete()) {
                        throw new RingKvException(ErrorCode.UNAVAILABLE, "The cluster has no shards yet");
                    }
                    Shards shards = Shards.of(client);
                    List<CompletableFuture<List<KeyspaceRecord>>> replies = map.shards().stream()
                            .map(shard -> shards.keyspacesIn(shard.id(), shard.range(), TIMEOUT))
                            .toList();
                    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                            .thenApply(done -> replies.stream()
                                    .flatMap(reply -> reply.join().stream())
                                    .map(KeyspaceInfo::of)
                                    .sorted(Comparator.comparing(KeyspaceInfo::name))
                                    .toList());
                })
                .exceptionallyCompose(failure -> attempts > 1 && Futures.hasCode(failure, ErrorCode.RANGE_CHANGED)
                        ? new CompletableFuture<Boolean>()
                                .completeOnTimeout(true, LIST_RETRY_MILLIS, TimeUnit.MILLISECONDS)
                                .thenCompose(later -> list(attempts - 1))
                        : CompletableFuture.failedFuture(failure));
    }
}
