package io.ringkv.gateway.kv;

import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Transaction;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.operation.HotKeys;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Reservation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets the callers of a contended key queue and share a commit. They run one after the other in one transaction, so
 * their steps must not use revisions. A call that writes no contended key runs at once, and alone. If another call is
 * then about to write one of its keys, it queues instead of committing, so even a first burst sends the shards one
 * transaction at a time. Thread-safe; each queue belongs to one event loop.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A transaction takes effect after all its calls have arrived, and before any is answered.
 *   <li>Its calls have the same user, and each asks the shards for what it reads, even if an earlier call has written
 *       that.
 *   <li>The shards refuse a call's key only in a transaction of that call's client, so the audit log has its address.
 *   <li>A call runs again only if its transaction has certainly written nothing.
 *   <li>A call gets a failure only from a transaction of its own, or from one whose outcome is unknown.
 *   <li>A call queues at most once, and once more after an outage. A queue keeps its order, and each repetition is a
 *       smaller group than the one that failed.
 * </ul>
 */
public final class SharedCommits {
    private static final int GROUP_CALLS_MAX = 128;

    /** A call that writes more keys runs alone, because it would bring too many conflicts to a group. */
    private static final int CALL_KEYS_MAX = 16;

    /** No call joins an attempt after this time, which leaves most of a claim for the commit. */
    private static final long JOIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * A failure that takes longer points to an outage. Its calls and their queue are then {@linkplain #probe probed}
     * concurrently, so that timeouts do not add up.
     */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final NanoClock clock;
    private final HotKeys hotKeys = new HotKeys();

    /** The calls that wait for a running group. The connections' limits on calls and memory bound them. */
    private final Map<QueueKey, ContendedQueue<Call>> queues = new ConcurrentHashMap<>();

    /**
     * Who makes a call.
     *
     * @param client has the rights of the user, and completes its futures on the loop
     */
    public record Sender(RingKvClient client, String user, Rights rights, Executor loop, BooleanSupplier isConnected) {}

    /** Probed calls have queues of their own, so that a new call cannot delay them by another timeout. */
    private record QueueKey(Executor loop, String user, Bytes key, boolean isProbed) {}

    public SharedCommits(NanoClock clock) {
        this.clock = clock;
    }

    /**
     * Runs steps atomically, and returns their replies. If a step throws, none of them is written. Call it on the
     * sender's loop.
     */
    public CompletableFuture<List<byte[]>> transact(Sender sender, List<Step<byte[]>> steps, Reservation memory) {
        Call call = new Call(sender, steps, memory);
        start(call, true);
        return call.result;
    }

    /** @param isNew false for a call that has given way to another */
    private void start(Call call, boolean isNew) {
        long now = clock.nanos();
        List<QueueKey> contended = call.keys.stream()
                .filter(key -> hotKeys.of(call.sender.user).contains(key, now))
                .map(call::queueKey)
                .collect(Collectors.toCollection(ArrayList::new));
        for (QueueKey key : contended) {
            ContendedQueue<Call> queue = queues.get(key);
            if (queue != null) {
                queue.add(call);
                return;
            }
        }
        ContendedQueue<Call> queue = new ContendedQueue<>(clock);
        contended.forEach(key -> queues.put(key, queue));
        Group first = new Group(List.of(call), queue, true);
        first.ownKeys = contended;
        first.mayGiveWay = isNew;
        run(first, contended);
    }

    private void run(Group group, List<QueueKey> keys) {
        Executor loop = group.calls.get(0).sender.loop;
        ContendedQueue<Call> queue = group.queue;
        var unused = group.commit().thenRun(() -> {
            if (!keys.isEmpty()) {
                loop.execute(() -> {
                    Call next = queue.poll();
                    if (next == null) {
                        keys.forEach(queues::remove);
                    } else {
                        run(new Group(List.of(next), queue, true), keepBusiest(next, queue, keys));
                    }
                });
            }
        });
    }

    /**
     * Runs a call without a claim or a commit, and queues it again if that works. With a commit for each, many calls
     * would time out behind each other, and so cause the next slow failure.
     */
    private void probe(Call call) {
        if (call.isProbed) {
            runAlone(call);
            return;
        }
        call.isProbed = true;
        var unused = CompletableFuture.completedFuture(call.sender.client)
                .thenApply(client -> client.begin(WriteOptions.defaults().timeout()))
                .thenCompose(abandoned -> call.run(new TransactionView(abandoned, call), true))
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        call.keys.forEach(key -> hotKeys.of(call.sender.user).add(key, clock.nanos()));
                        start(call, true);
                    } else if (Failures.of(failure).family() == ErrorFamily.UNAVAILABLE) {
                        call.result.completeExceptionally(failure);
                    } else {
                        // Inconsistent reads may have made it fail.
                        runAlone(call);
                    }
                });
    }

    private void runAlone(Call call) {
        run(new Group(List.of(call), new ContendedQueue<>(clock), false), List.of());
    }

    /**
     * Leaves a queue only the key that most of its calls write. Otherwise one call with two keys would tie their
     * callers together for good.
     */
    private List<QueueKey> keepBusiest(Call next, ContendedQueue<Call> queue, List<QueueKey> keys) {
        QueueKey busiest = Collections.max(
                keys,
                Comparator.comparingLong(key -> Stream.concat(Stream.of(next), queue.calls().stream())
                        .filter(call -> call.keys.contains(key.key))
                        .count()));
        keys.stream().filter(key -> !key.equals(busiest)).forEach(queues::remove);
        return List.of(busiest);
    }

    private static final class Call implements Reservation, ContendedQueue.Waiter {
        final Sender sender;
        final List<Step<byte[]>> steps;
        final Reservation memory;

        /** The keys that it may write; none if they are too many. */
        final List<Bytes> keys;

        final CompletableFuture<List<byte[]>> result = new CompletableFuture<>();
        List<byte[]> replies = List.of();
        boolean isProbed;

        @Nullable
        RingKvException memoryRefusal;

        Call(Sender sender, List<Step<byte[]>> steps, Reservation memory) {
            this.sender = sender;
            this.steps = steps;
            this.memory = memory;
            List<Bytes> written = steps.stream()
                    .filter(step -> !step.isRead())
                    .flatMap(step -> step.keys().stream())
                    .distinct()
                    .limit(CALL_KEYS_MAX + 1)
                    .toList();
            this.keys = written.size() > CALL_KEYS_MAX ? List.of() : written;
        }

        @Override
        public boolean isConnected() {
            return sender.isConnected.getAsBoolean();
        }

        @Override
        public void refuse(RingKvException reason) {
            result.completeExceptionally(reason);
        }

        QueueKey queueKey(Bytes key) {
            return new QueueKey(sender.loop, sender.user, key, isProbed);
        }

        @Override
        public boolean isAbandoned() {
            return memory.isAbandoned();
        }

        @Override
        public void need(long bytes) {
            try {
                memory.need(bytes);
            } catch (RingKvException refusal) {
                memoryRefusal = refusal;
                throw refusal;
            }
        }

        /** @param isFirst whether the transaction is that of this call's own client */
        CompletableFuture<Void> run(TransactionView earlier, boolean isFirst) {
            TransactionView view = earlier.next(this, isFirst ? Rights.UNCHECKED : sender.rights);
            // The connection repeats a call that was refused memory, so it would apply twice if it committed here.
            return memoryRefusal != null
                    ? CompletableFuture.failedFuture(memoryRefusal)
                    : Step.runAll(steps, view).thenAccept(done -> {
                        view.requireShareable();
                        replies = done;
                    });
        }
    }

    /** The calls of one transaction. */
    private final class Group {
        private static final int COMMITTING = -1;

        private final List<Call> calls;
        private final ContendedQueue<Call> queue;
        private final boolean isOpen;
        private final long startedNanos = clock.nanos();
        private int attempts;

        /**
         * The keys of its queue, to which it adds those that it writes; null unless it is the first group of the queue.
         */
        private @Nullable List<QueueKey> ownKeys;

        private boolean mayGiveWay;
        private boolean givesWay;

        /** The index of the call that the current attempt has reached. */
        private int running;

        /** @param isOpen whether calls of the queue may join */
        Group(List<Call> calls, ContendedQueue<Call> queue, boolean isOpen) {
            this.calls = new ArrayList<>(calls);
            this.queue = queue;
            this.isOpen = isOpen;
        }

        /** Completes when the next group may start. Never fails. */
        CompletableFuture<Void> commit() {
            return CompletableFuture.completedFuture(calls.get(0).sender.client)
                    .thenCompose(client -> client.transact(this::attempt))
                    .thenRun(() -> calls.forEach(call -> call.result.complete(call.replies)))
                    .exceptionallyCompose(this::failed);
        }

        private CompletableFuture<Void> attempt(Transaction transaction) {
            attempts++;
            running = 0;
            TransactionView view = new TransactionView(transaction, calls.get(0));
            return runRest(view, calls.size() + queue.size(), clock.nanos()).thenRun(() -> {
                running = COMMITTING;
                Call first = calls.get(0);
                HotKeys hot = hotKeys.of(first.sender.user);
                for (Bytes key : first.keys) {
                    if (view.written().contains(key)
                            && (meetsOther(first.queueKey(key)) || attempts > 1 || calls.size() > 1)) {
                        hot.add(key, clock.nanos());
                    }
                }
                if (givesWay) {
                    // The client neither validates nor repeats an attempt that fails with this code.
                    throw new RingKvException(ErrorCode.OVERLOADED, "Another caller is about to write the key");
                }
            });
        }

        /**
         * Whether another queue has a key that this group writes. If none has, later writers of the key will join this
         * one.
         */
        private boolean meetsOther(QueueKey key) {
            if (ownKeys == null || ownKeys.contains(key)) {
                return false;
            }
            if (queues.putIfAbsent(key, queue) == null) {
                ownKeys.add(key);
                return false;
            }
            givesWay = mayGiveWay && calls.size() == 1;
            return true;
        }

        /** @param arrived how many calls had arrived before the attempt read anything */
        private CompletableFuture<Void> runRest(TransactionView view, int arrived, long beganNanos) {
            return calls.get(running).run(view, running == 0).thenCompose(done -> {
                // A commit with writes checks the reads again. Without one, they could be stale for a later call.
                boolean mayJoin = isOpen
                        && (calls.size() < arrived || !view.written().isEmpty())
                        && calls.size() < GROUP_CALLS_MAX
                        && clock.nanos() - beganNanos < JOIN_NANOS;
                Call next = ++running == calls.size() && mayJoin ? queue.poll() : null;
                if (next != null) {
                    calls.add(next);
                }
                return running < calls.size() ? runRest(view, arrived, beganNanos) : CompletableFuture.allOf();
            });
        }

        /** Divides the calls until the one that causes the failure is alone. */
        private CompletableFuture<Void> failed(Throwable failure) {
            if (givesWay) {
                start(calls.get(0), false);
                return CompletableFuture.allOf();
            }
            if (calls.size() == 1
                    || (running == COMMITTING && Failures.of(failure).code().effect() != Effect.NOT_APPLIED)) {
                calls.forEach(call -> call.result.completeExceptionally(failure));
                calls.clear();
            }
            if (clock.nanos() - startedNanos > OUTAGE_NANOS) {
                calls.addAll(queue.drain());
                calls.forEach(SharedCommits.this::probe);
            } else if (!calls.isEmpty()) {
                int at = running == COMMITTING ? calls.size() / 2 : Math.max(1, running);
                return new Group(calls.subList(0, at), queue, false)
                        .commit()
                        .thenCompose(done -> new Group(calls.subList(at, calls.size()), queue, false).commit());
            }
            return CompletableFuture.allOf();
        }
    }
}
