package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Bytes;
import io.ringkv.client.Credentials;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.LeaseId;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.SharedCommits;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.TransactionView;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Reservation;
import io.ringkv.rpc.OperationType;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol;

/**
 * The invariants of {@link SharedCommits}. Each test holds the first caller of a contended key until the others have
 * arrived.
 */
@RingKvTest(
        servers = 1,
        managers = 1,
        shards = 3,
        settings = {"resp.port=0", "gateway-threads=1"})
final class SharedCommitsIT {
    /** Runs one task at a time, as an event loop does. Otherwise a call could join a queue that is being removed. */
    private static final Executor LOOP = task -> {
        synchronized (SharedCommitsIT.class) {
            task.run();
        }
    };

    private static final Map<String, Credentials> USERS = new HashMap<>();

    private final EmbeddedCluster cluster;
    private final RingKvClient client;
    private final AtomicLong nanos = new AtomicLong();
    private final SharedCommits commits = new SharedCommits(nanos::get);
    private final AtomicBoolean losesReplies = new AtomicBoolean();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private final List<CompletableFuture<String>> results = new ArrayList<>();
    private final Bytes key;
    private Rights rights = Rights.UNCHECKED;

    SharedCommitsIT(EmbeddedCluster cluster, TestInfo test) {
        this.cluster = cluster;
        this.key = Bytes.utf8(test.getDisplayName());
        this.client = ShardCalls.intercepted(
                cluster.client(),
                (request, send) -> send.apply(request).thenApply(reply -> {
                    if (losesReplies.get() && request.type() == OperationType.OPERATION_TYPE_TXN) {
                        throw new RingKvException(ErrorCode.OUTCOME_UNKNOWN, "The test has lost the reply");
                    }
                    return reply;
                }));
    }

    @BeforeAll
    static void addUsers(EmbeddedCluster cluster) {
        USERS.put("ann", cluster.addUser("ann", "limit"));
        USERS.put("eve", cluster.addUser("eve", "other"));
        cluster.enableAuthentication();
    }

    @BeforeEach
    void loseAConflictAndLeaveZero() {
        AtomicBoolean hasLost = new AtomicBoolean();
        send("ann", bytes -> {}, view -> {
                    view.put(key, Bytes.utf8("0"), null);
                    return hasLost.getAndSet(true) ? CompletableFuture.completedFuture(0) : client.increment(key, 1);
                })
                .join();
    }

    /** Completes with the result as text, or with the error code. */
    private CompletableFuture<String> send(
            String user, Reservation memory, Function<TransactionView, CompletableFuture<?>> action) {
        return send(List.of(key), user, memory, action);
    }

    private CompletableFuture<String> send(
            List<Bytes> keys, String user, Reservation memory, Function<TransactionView, CompletableFuture<?>> action) {
        Step<byte[]> step = new Step<>(
                keys,
                Step.Reads.VALUE,
                view -> action.apply(view)
                        .thenApply(result -> Bytes.utf8(result.toString()).toByteArray()));
        SharedCommits.Sender sender = new SharedCommits.Sender(client, user, rights, LOOP, () -> true);
        return CompletableFuture.completedFuture(sender)
                .thenComposeAsync(onLoop -> commits.transact(onLoop, List.of(step), memory), LOOP)
                .handle((replies, failure) -> failure == null
                        ? new String(replies.get(0), StandardCharsets.UTF_8)
                        : Failures.of(failure).code().name());
    }

    @Test
    void aCallWhoseConnectionIsResetBeforeItsCommitWritesNothing() {
        AtomicBoolean isReset = new AtomicBoolean();
        Reservation connection = new Reservation() {
            @Override
            public void need(long bytes) {}

            @Override
            public boolean isAbandoned() {
                return isReset.get();
            }
        };
        CompletableFuture<String> result = send("ann", connection, view -> {
            view.put(key, Bytes.utf8("late"), null);
            isReset.set(true);
            return CompletableFuture.completedFuture("written");
        });

        assertThat(result.join()).isEqualTo("OVERLOADED");
        assertThat(client.get(key).join().entry().orElseThrow().value()).isEqualTo(Bytes.utf8("0"));
    }

    private void hold(Function<TransactionView, Object> action) {
        CompletableFuture<Boolean> hasRead = new CompletableFuture<>();
        results.add(send("ann", bytes -> {}, view -> {
            hasRead.complete(true);
            return released.thenApply(done -> action.apply(view));
        }));
        hasRead.join();
    }

    private void queue(Function<TransactionView, Object> action) {
        results.add(send("ann", bytes -> {}, view -> CompletableFuture.completedFuture(action.apply(view))));
    }

    private List<String> release() {
        released.complete(true);
        return results.stream().map(CompletableFuture::join).toList();
    }

    private Object increment(TransactionView view) {
        return view.increment(key, 1);
    }

    private Object value(TransactionView view) {
        return view.get(key).orElseThrow().toUtf8();
    }

    private Object incrementAndFail(TransactionView view) {
        view.increment(key, 100);
        throw Failures.invalid("The test has failed the step");
    }

    private KeyValue stored(Bytes wanted) {
        return client.get(wanted).join().entry().orElseThrow();
    }

    @Test
    void callersSeeEachOtherInOrderAndShareOneCommit() {
        long version = stored(key).version();
        hold(this::increment);
        queue(view -> {
            view.expire(key, Expiry.after(Duration.ofHours(1)));
            return increment(view);
        });
        queue(view -> view.expiry(key).remaining().orElseThrow());
        queue(this::increment);

        assertThat(release()).containsExactly("1", "2", "PT1H", "3");
        assertThat(stored(key).version()).isEqualTo(version + 1);
    }

    @Test
    void aCallThatTheShardsMayRefuseJoinsNoOtherCallersTransaction() {
        rights = Objects.requireNonNull(cluster.server("s1").access().policy().rightsOf("ann"));
        long before = stored(key).version();
        hold(this::increment);
        queue(this::increment);
        queue(this::increment);

        assertThat(release()).containsExactly("1", "2", "3");
        assertThat(stored(key).version()).isEqualTo(before + 3);
    }

    @Test
    void oneCallWithTwoKeysDoesNotTieTheirCallersTogether() {
        Bytes other = Bytes.utf8("other " + key.toUtf8());
        AtomicBoolean hasLost = new AtomicBoolean();
        Function<TransactionView, CompletableFuture<?>> writeOther = view -> {
            view.put(other, Bytes.utf8("0"), null);
            return hasLost.getAndSet(true) ? CompletableFuture.completedFuture(0) : client.increment(other, 1);
        };
        send(List.of(other), "ann", bytes -> {}, writeOther).join();
        CompletableFuture<Boolean> both = new CompletableFuture<>();
        CompletableFuture<Boolean> slowHasBegun = new CompletableFuture<>();
        CompletableFuture<Boolean> bothHasBegun = new CompletableFuture<>();
        results.add(send(List.of(key, other), "ann", bytes -> {}, view -> {
            bothHasBegun.complete(true);
            return both;
        }));
        bothHasBegun.join();
        results.add(send("ann", bytes -> {}, view -> {
            slowHasBegun.complete(true);
            return released;
        }));
        // Too late for the next call to join this one's commit.
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
        both.complete(true);
        slowHasBegun.join();

        assertThat(send(List.of(other), "ann", bytes -> {}, writeOther).join()).isEqualTo("0");
        assertThat(release()).containsExactly("true", "true");
    }

    @Test
    void aFirstBurstOnTwoShardsQueuesWithoutAConflict() {
        int callers = 150;
        Bytes total = Bytes.utf8("burst");
        AtomicInteger reading = new AtomicInteger(callers);
        for (int i = 0; i < callers; i++) {
            Bytes own = Bytes.utf8("burst " + i);
            results.add(send(List.of(own, total), "ann", bytes -> {}, view -> {
                // All have read before the first commits, and go on in the thread of the client's loop.
                if (reading.decrementAndGet() == 0) {
                    released.complete(true);
                }
                return released.thenApply(done -> view.increment(own, 1) * view.increment(total, 1));
            }));
        }

        assertThat(results.stream().map(CompletableFuture::join).map(Long::valueOf))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, callers).boxed().toList());
        assertThat(stored(total).version()).isLessThan(callers / 10);
    }

    @Test
    void aFailedStepARefusedCommitAndALackOfMemoryConcernOnlyTheirCallers() {
        AtomicBoolean wasRefused = new AtomicBoolean();
        hold(this::increment);
        queue(this::incrementAndFail);
        queue(this::increment);
        results.add(send(
                "ann",
                bytes -> {
                    if (!wasRefused.getAndSet(true)) {
                        throw new RingKvException(ErrorCode.OVERLOADED, "The test has no memory, once");
                    }
                },
                view -> CompletableFuture.completedFuture(increment(view))));
        queue(this::increment);
        queue(view -> {
            view.put(Bytes.utf8("leased"), key, new Expiry.Leased(LeaseId.parse("0".repeat(31) + "1")));
            return view.increment(key, 100);
        });
        queue(this::increment);

        assertThat(release()).containsExactly("1", "INVALID_ARGUMENT", "2", "OVERLOADED", "3", "LEASE_ENDED", "4");
        assertThat(stored(key).value().toUtf8()).isEqualTo("4");
    }

    @Test
    void anUnknownOutcomeIsNeverRepeated() {
        hold(this::increment);
        queue(this::increment);
        losesReplies.set(true);

        assertThat(release()).containsExactly("OUTCOME_UNKNOWN", "OUTCOME_UNKNOWN");
        assertThat(stored(key).value().toUtf8()).isEqualTo("2");
    }

    @Test
    void aCallerSeesWhatWasWrittenBeforeItArrived() {
        hold(this::value);
        client.increment(key, 7).join();
        queue(this::value);

        assertThat(release()).containsExactly("0", "7");
    }

    @Test
    void anotherUserCommitsOnItsOwn() {
        hold(this::increment);

        assertThat(send("bob", bytes -> {}, view -> CompletableFuture.completedFuture(increment(view)))
                        .join())
                .isEqualTo("1");
        assertThat(release()).containsExactly("2");
    }

    @Test
    void afterASlowFailureTheQueueRunsConcurrently() {
        CompletableFuture<String> last = new CompletableFuture<>();
        hold(this::incrementAndFail);
        results.add(send("ann", bytes -> {}, view -> last));
        queue(view -> last.complete("not in turn") || last.isDone());
        nanos.addAndGet(Duration.ofSeconds(3).toNanos());

        assertThat(release()).containsExactly("INVALID_ARGUMENT", "not in turn", "true");
    }

    @Test
    void afterASlowFailureTheCallersThatCanWorkShareCommitsAgain() {
        int callers = 100;
        long version = stored(key).version();
        hold(this::incrementAndFail);
        queue(this::incrementAndFail);
        queue(view -> {
            throw new RingKvException(ErrorCode.UNAVAILABLE, "The test has no shard for the step");
        });
        IntStream.range(0, callers).forEach(i -> queue(this::increment));
        nanos.addAndGet(Duration.ofSeconds(6).toNanos());

        List<String> replies = release();

        assertThat(replies).startsWith("INVALID_ARGUMENT", "INVALID_ARGUMENT", "UNAVAILABLE");
        assertThat(replies.stream().skip(3).map(Long::valueOf))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, callers).boxed().toList());
        assertThat(stored(key).version()).isLessThan(version + callers / 4);
    }

    @Test
    void aCallThatHasWaitedTooLongWritesNothingAndTheNextOneIsServed() {
        hold(this::increment);
        queue(this::increment);
        nanos.addAndGet(Duration.ofSeconds(6).toNanos());

        assertThat(release()).containsExactly("1", "OVERLOADED");
        assertThat(send("ann", bytes -> {}, view -> CompletableFuture.completedFuture(increment(view)))
                        .join())
                .isEqualTo("2");
    }

    @Test
    void aRateLimitOnOneKeyCountsEveryPermittedCallWithFewCommits() {
        String script =
                "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('EXPIRE', KEYS[1], 600) end return n";
        List<Connection> scripts = connections("ann", 10);
        List<Connection> transactions = connections("ann", 10);
        Connection stranger = connections("eve", 1).get(0);
        List<Object> counts = new ArrayList<>();
        for (int round = 0; round < 20; round++) {
            scripts.forEach(link -> link.sendCommand(Protocol.Command.EVAL, script, "1", "limit"));
            for (Connection link : transactions) {
                link.sendCommand(Protocol.Command.MULTI);
                link.sendCommand(Protocol.Command.INCR, "limit");
                link.sendCommand(Protocol.Command.EXEC);
            }
            // Reading no replies sends the commands.
            scripts.forEach(link -> link.getMany(0));
            transactions.forEach(link -> link.getMany(0));
            assertThatThrownBy(() -> stranger.executeCommand(
                            new CommandArguments(Protocol.Command.EVAL).addObjects(script, "1", "limit")))
                    .hasMessageStartingWith("NOPERM");
            scripts.forEach(link -> counts.add(link.getOne()));
            transactions.forEach(link -> counts.addAll((List<?>) link.getMany(3).get(2)));
        }
        stranger.close();
        scripts.forEach(Connection::close);
        transactions.forEach(Connection::close);

        assertThat(counts)
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, 400).boxed().toList());
        assertThat(stored(Bytes.utf8("limit")).version()).isLessThan(200);
    }

    private List<Connection> connections(String user, int count) {
        String token = Objects.requireNonNull(USERS.get(user)).authorization().substring("Bearer ".length());
        return IntStream.range(0, count)
                .mapToObj(i -> new Connection(
                        new HostAndPort("127.0.0.1", RedisIT.port(cluster, "s1")),
                        DefaultJedisClientConfig.builder()
                                .password(token)
                                .timeoutMillis(60_000)
                                .build()))
                .toList();
    }
}
