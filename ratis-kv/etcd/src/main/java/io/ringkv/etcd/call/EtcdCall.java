package io.ringkv.etcd.call;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.ResponseHeader;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Claim;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.Backoff;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.Method.Trait;
import io.ringkv.etcd.keyspace.KeyspaceReads;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.fairness.Work;
import io.ringkv.gateway.net.GatewayConnection;
import io.ringkv.memory.FairPool;
import io.ringkv.memory.MemoryAccount;
import io.ringkv.memory.PortMemory;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One call of a client, over either transport. Confined to the port's event loop.
 *
 * <p>Invariant: a call holds memory for each request until its work has ended, even if the client has left, and for
 * each reply until the client has taken it.
 */
public final class EtcdCall {
    /** How long a call without a deadline waits for its turn. */
    private static final Duration PATIENCE = Duration.ofSeconds(GatewayConnection.STALL_SECONDS);

    private static final long NEAR_DEADLINE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);
    private static final long FIRST_RETRY_MILLIS = 20;
    private static final long LONGEST_RETRY_MILLIS = 200;

    private static final int CALL_BYTES = 1 << 10;
    private static final int OBJECT_BYTES = 192;

    /**
     * The events of the largest revision, with their previous values. A watch must get them at once, however small the
     * heap is.
     */
    private static final long REVISION_BYTES_MAX = 48 << 20;

    /** Once a call has this many unsent bytes, its watches pause, and later catch up from the history. */
    private static final int UNSENT_BYTES_MAX = 1 << 20;

    private static final int SCARCE_UNSENT_BYTES_MAX = 16 << 10;

    /** Sends the replies and the status of a call to its client, over gRPC or as JSON. */
    public interface Transport {
        /** Sends a reply, and runs the callback once it has left or never will. */
        void send(Message reply, Runnable sent);

        /**
         * Like {@link #send}, for some keys of the only reply.
         *
         * @param outline the reply, with a {@link Gap} in place of each list of keys
         * @param beginsGap whether these are the first keys of the next gap
         */
        void sendPart(Message outline, RangeResponse keys, boolean beginsGap, Runnable sent);

        /** Ends the call after its replies. The transport then calls {@link EtcdCall#close}. */
        void end(Status status);

        /** How many times its size a reply takes while it is encoded. */
        long copies();
    }

    /** Takes the requests of one call. */
    public interface Handler {
        /** Completes when the request is no longer needed. A failure ends the call. */
        CompletableFuture<?> handle(Message request);

        /** Whether the handler will send no more replies unless it gets another request. */
        default boolean isIdle() {
            return true;
        }
    }

    /** A method, and how to create the handler of one of its calls. */
    public record Route(Method method, Function<EtcdCall, Handler> start) {}

    private final Method method;
    private final Function<EtcdCall, Handler> start;
    private final Transport transport;
    private final KeyspaceAccess access;
    private final RemoteKeyspace keyspace;
    private final boolean needsLeader;
    private final FairPool pool;
    private final FairPool turns;
    private final FairPool queue;
    private final Object owner;
    private final MemoryAccount memory;
    private final Set<Runnable> endListeners = new LinkedHashSet<>(0);
    private final Consumer<Status> outcomes;
    private final CallAdmission admission;
    private final @Nullable CertificateCheck certificate;
    private final long startNanos;
    private KeyspaceReads reads;
    private @Nullable Handler handler;
    private @Nullable Deadline deadline;

    private int working;
    private long unsentBytes;
    private long resultBytes;
    private long turnBytes;
    private long prepaidBytes;
    private boolean hasTimer;
    private boolean hasInputEnded;
    private boolean hasEnded;
    private boolean isClosed;

    private EtcdCall(
            Route route,
            Transport transport,
            KeyspaceAccess access,
            RemoteKeyspace keyspace,
            boolean needsLeader,
            PortMemory portMemory,
            Consumer<Status> outcomes) {
        this.method = route.method();
        this.start = route.start();
        this.transport = transport;
        this.access = access;
        this.keyspace = keyspace;
        this.admission = new CallAdmission(method, access, keyspace.queue(), endListeners);
        this.certificate = method.trait() == Trait.PUBLIC ? null : CertificateCheck.of(access);
        this.startNanos = clock().nanos();
        this.reads = admitted(read -> unlessEnded(timeout -> keyspace.read(read, timeout)));
        this.needsLeader = needsLeader;
        this.outcomes = outcomes;
        this.pool = portMemory.pool();
        this.turns = portMemory.turns();
        this.queue = portMemory.queue();
        this.owner = access.memoryOwner();
        this.memory = new MemoryAccount(portMemory, owner);
        hold(CALL_BYTES);
    }

    /**
     * Starts a call, or throws if the caller may not use the keyspace.
     *
     * @param token empty for the user of the client certificate
     */
    public static EtcdCall start(
            EtcdConnection client, Route route, String token, boolean needsLeader, Transport transport) {
        Method method = route.method();
        EtcdConnection.Server server = client.server();
        Consumer<Status> counted = null;
        try {
            if (client.isBeyondLimit() && method.trait() != Trait.PUBLIC) {
                throw EtcdError.other(Status.UNAVAILABLE, "the port has reached its limit of connections");
            }
            Caller found = client.callerOf(
                    token,
                    method.trait() == Trait.IGNORES_EXPIRY
                            ? Instant.EPOCH
                            : server.clock().instant());

            KeyspaceAccess access = KeyspaceAccess.of(client, found, method.path(), !token.isEmpty());
            if (method.trait() != Trait.PUBLIC && (method.trait() != Trait.REFUSES_IN_REPLY || token.isEmpty())) {
                access.requireAny();
            }
            if (found.claim().kind() == Claim.Kind.SIGNED_TOKEN && found.userExists() && found.isAccepted()) {
                client.noteUse(found.claim().secret());
            }
            if (found.isSignedInUser()) {
                client.assignTo(found);
            }
            counted = server.metrics().of(access.keyspace()).begin(method);
            return new EtcdCall(
                    route,
                    transport,
                    access,
                    server.keyspaces().apply(access.keyspace()),
                    needsLeader,
                    server.memory(),
                    counted.andThen(status -> server.outcomes().accept(method, status)));
        } catch (RingKvException | StatusRuntimeException refusal) {
            Status status = method.statusOf(refusal, needsLeader);
            server.outcomes().accept(method, status);
            (counted != null
                            ? counted
                            : server.metrics().of(client.port().keyspace()).begin(method))
                    .accept(status);
            throw status.asRuntimeException();
        }
    }

    public KeyspaceAccess access() {
        return access;
    }

    public RemoteKeyspace keyspace() {
        return keyspace;
    }

    /** Where the call reads its ranges. */
    public KeyspaceReads reads() {
        return reads;
    }

    /** Reads the current and the compacted revision, unless the call ends first. */
    public CompletableFuture<KeyspacePage> revisions() {
        return reads.read(KeyspaceReadOp.newBuilder());
    }

    /** The check needs no quorum, because serializable reads do not. */
    private CompletableFuture<?> passed(CertificateCheck check) {
        return check.passed(() -> retryFor(
                RemoteKeyspace.TIMEOUT, () -> check.verify(admitted(keyspace.serializableReads(shardTimeout())))));
    }

    /** Lets the call's ranges be answered without a quorum. */
    public void allowSerializableReads() {
        reads = admitted(keyspace.serializableReads(shardTimeout()));
    }

    private KeyspaceReads admitted(KeyspaceReads atOnce) {
        // A lock call that has ended would keep its key while this read waits for its turn.
        return read -> {
            read.setAccessVersion(accessVersion());
            return unlessEnded(timeout -> admission.send(
                    admission.workOf(read), patience(), () -> atOnce.read(read), page -> Work.costOf(read, page)));
        };
    }

    /** Read it before {@link #inSameLife}. Either that check or the shard then notices a deletion. */
    private long accessVersion() {
        return access.client().policy().version();
    }

    /**
     * Sends a write, unless the call ends before its turn. Those of a lock always go, because a waiter that leaves must
     * withdraw its key.
     */
    public CompletableFuture<Reply> write(KeyspaceWriteOp.Builder write) {
        write.setAccessVersion(accessVersion());
        return admission.send(
                Work.ofWrite(access.keyspace(), write),
                patience(),
                () -> method.trait() == Method.Trait.WAITS
                        ? inSameLife(() -> keyspace.write(write, RemoteKeyspace.TIMEOUT))
                        : unlessEnded(timeout -> keyspace.write(write, timeout)),
                reply -> Work.costOf(write, reply));
    }

    /** Completes when a renewal may go on that its lease does not need yet. */
    public CompletableFuture<?> awaitEarlyRenewal() {
        return admission.pass(new Work(access.keyspace(), Work.Kind.DEFERRABLE, 0), PATIENCE);
    }

    /** Calls the managers, unless the call ends before its turn. The request must complete on the call's event loop. */
    public <T extends Message> CompletableFuture<T> atManagers(Supplier<CompletableFuture<T>> request) {
        return admission.send(
                new Work(access.keyspace(), Work.Kind.MANAGERS, 0),
                patience(),
                () -> unlessEnded(timeout -> request.get()),
                reply -> reply == null ? 0 : reply.getSerializedSize());
    }

    /** Gives a request to the shard no more time than the client waits. */
    private <T> CompletableFuture<T> unlessEnded(Function<Duration, CompletableFuture<T>> request) {
        if (hasEnded) {
            return CompletableFuture.failedFuture(Status.CANCELLED.asRuntimeException());
        }
        return inSameLife(() -> request.apply(shardTimeout()));
    }

    /** A request that has waited must not reach the next keyspace of the name. */
    private <T> CompletableFuture<T> inSameLife(Supplier<CompletableFuture<T>> request) {
        return access.isDeleted() ? CompletableFuture.failedFuture(access.deletion()) : request.get();
    }

    private Duration shardTimeout() {
        long millis = deadline == null ? Long.MAX_VALUE : Math.max(1, deadline.remainingMillis(clock()));
        return Duration.ofMillis(Math.min(millis, RemoteKeyspace.TIMEOUT.toMillis()));
    }

    /**
     * Sets the client's deadline, at which the call ends. The transport must then call {@link #watchDeadline} every
     * second.
     */
    public void endAfter(Duration timeout) {
        deadline = Deadline.after(clock(), timeout);
        watchDeadline();
    }

    /** Sets a timer once the deadline is near. Most calls end before that. */
    public void watchDeadline() {
        if (deadline == null || hasTimer || hasEnded) {
            return;
        }
        long nanos = deadline.remainingNanos(clock());
        if (nanos < NEAR_DEADLINE_NANOS) {
            hasTimer = true;
            Future<?> timer = keyspace.hub()
                    .loop()
                    .schedule(
                            () -> end(Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded")),
                            nanos,
                            TimeUnit.NANOSECONDS);
            endListeners.add(() -> timer.cancel(false));
        }
    }

    /** Ends the call if it could last indefinitely, so that its client resumes it at another server. */
    public void stop() {
        if (!method.takesOneRequest() || method.trait() == Method.Trait.WAITS) {
            end(Status.UNAVAILABLE.withDescription("ringkv: the server is closing the connection"));
        }
    }

    /** Takes memory until it is released or the call is closed, or throws RESOURCE_EXHAUSTED. */
    public void hold(long bytes) {
        // A client can divide a range or a batch of watches, so those may not endanger a very small heap.
        long largestBytes = Math.min(REVISION_BYTES_MAX, 3 * pool.limit());
        if (memory.tryHold(bytes, true, largestBytes)) {
            return;
        }
        long limit = Math.max(largestBytes, pool.limit());
        if (memory.heldBytes() + bytes > limit) {
            throw EtcdError.other(
                    Status.RESOURCE_EXHAUSTED,
                    "the call needs more than the " + limit
                            + " bytes of memory that the etcd port has; read in pages, or give the server a larger heap");
        }
        throw EtcdError.TOO_MANY_REQUESTS.exception();
    }

    private Duration patience() {
        return deadline == null ? PATIENCE : Duration.ofNanos(deadline.remainingNanos(clock()));
    }

    /** Like {@link #hold}, but waits for the memory until the call's deadline. */
    public CompletableFuture<?> awaitMemory(long bytes) {
        return awaitStep(() -> hold(bytes));
    }

    /**
     * Like {@link #awaitMemory}, for a large call. It first waits for a turn: room in {@link PortMemory#turns}, which
     * limits how much memory large calls hold together. The call keeps its turn until it is closed.
     */
    public CompletableFuture<?> awaitTurn(long bytes) {
        long wanted = turnBytes > 0 ? 0 : Math.min(bytes, turns.limit());
        return awaitStep(() -> {
                    EtcdError.TOO_MANY_REQUESTS.throwIf(wanted > 0 && !turns.tryTake(owner, wanted));
                    turnBytes += wanted;
                })
                .thenCompose(turn -> awaitMemory(bytes));
    }

    /**
     * Calls {@link #awaitTurn} for a large request whose first part has already arrived. That part occupies memory
     * during the wait, so it is charged to {@link PortMemory#queue} until the wait ends. Throws RESOURCE_EXHAUSTED at
     * once if that pool, or the caller's share of it, is full.
     *
     * @param bytes the memory that the whole request will need
     * @param waitingBytes the memory that the received part occupies
     */
    public CompletableFuture<?> queueForTurn(long bytes, long waitingBytes) {
        EtcdError.TOO_MANY_REQUESTS.throwIf(!queue.tryTake(owner, waitingBytes));
        return awaitTurn(bytes).whenComplete((turn, failure) -> queue.release(owner, waitingBytes));
    }

    private CompletableFuture<?> awaitStep(Runnable step) {
        return retryFor(
                patience(),
                () -> unlessEnded(timeout -> CompletableFuture.allOf().thenRun(step)));
    }

    /** Says that the transport has obtained this much memory for the next request and its parsed form. */
    public void prepay(long bytes) {
        prepaidBytes = bytes;
    }

    /**
     * Like {@link #prepay}, for memory that the connection holds until the call ends, beside the body of the request.
     */
    public void prepayByConnection(long bytes, long bodyBytes) {
        prepay(bytes);
        memory.setConnectionBytes(bytes + bodyBytes);
    }

    /** Returns what it had to take beyond the prepaid memory. */
    private long holdForRequest(long bytes) {
        long missing = Math.max(0, bytes - prepaidBytes);
        prepaidBytes -= bytes - missing;
        if (missing > 0) {
            hold(missing);
        }
        return missing;
    }

    /** The memory for replies of this size and their encoding. */
    public long encodedBytes(long bytes) {
        return transport.copies() * bytes;
    }

    /** A reply that needs more memory is sent in parts, so that one call takes about an eighth of the port's. */
    public long bufferedBytesMax() {
        return pool.limit() / 8;
    }

    /** What {@link #keep} has taken. */
    public long keptBytes() {
        return resultBytes;
    }

    /** Frees memory that {@link #hold} has taken. */
    public void release(long bytes) {
        memory.release(bytes);
    }

    /** Whether the client wants a stream to end while the keyspace has no leader. */
    public boolean needsLeader() {
        return needsLeader;
    }

    public boolean hasEnded() {
        return hasEnded;
    }

    /** The callbacks that run once when the call ends. */
    public Set<Runnable> endListeners() {
        return endListeners;
    }

    /** Completes on the call's event loop after this time. */
    public CompletableFuture<Boolean> pause(long millis) {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        var unused = keyspace.hub().loop().schedule(() -> over.complete(true), millis, TimeUnit.MILLISECONDS);
        return over;
    }

    /**
     * Repeats a step while it fails for a reason that {@linkplain EtcdError#mayPass may pass}. No attempt follows one
     * that fails after the timeout or after the end of the call.
     */
    public <T> CompletableFuture<T> retryFor(Duration timeout, Supplier<CompletableFuture<T>> step) {
        return retryUntil(
                Deadline.after(clock(), timeout), new Backoff(FIRST_RETRY_MILLIS, LONGEST_RETRY_MILLIS), step);
    }

    private <T> CompletableFuture<T> retryUntil(
            Deadline deadline, Backoff backoff, Supplier<CompletableFuture<T>> step) {
        return step.get()
                .exceptionallyCompose(failure -> hasEnded || deadline.isExpired(clock()) || !EtcdError.mayPass(failure)
                        ? CompletableFuture.failedFuture(failure)
                        : pause(backoff.failed()).thenCompose(over -> retryUntil(deadline, backoff, step)));
    }

    private NanoClock clock() {
        return keyspace.hub().loop().ticker()::nanoTime;
    }

    public ResponseHeader header(long revision) {
        return keyspace.header(revision);
    }

    /** A larger request is refused before it has arrived, whatever its keyspace allows. */
    public int requestBytesMax() {
        return RequestBounds.of(method).bytesMax();
    }

    /** Takes an encoded request. */
    public void receive(byte[] encoded) {
        try {
            if (!hasEnded) {
                long elements = RequestBounds.of(method)
                        .check(method.request().getDescriptorForType(), encoded, 0, encoded.length);
                if (handler == null) {
                    handler = start.apply(this);
                } else if (method.takesOneRequest()) {
                    throw EtcdError.other(Status.UNIMPLEMENTED, "the method takes only one request");
                }
                handle(handler, encoded, elements);
            }
        } catch (InvalidProtocolBufferException e) {
            fail(unparsable(e));
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private static StatusRuntimeException unparsable(InvalidProtocolBufferException e) {
        return EtcdError.malformed(String.valueOf(e.getMessage()));
    }

    /** Completes when the request has its turn, and is within the limits of the keyspace. */
    private CompletableFuture<?> admit(byte[] encoded, long elements) {
        int bytes = encoded.length;
        // A stream's deadline is for all its requests together.
        CompletableFuture<?> turn = admission.admit(encoded, method.takesOneRequest() ? patience() : PATIENCE);
        return !method.takesOneRequest() || bytes <= KeyspaceMessages.SMALLEST_REQUEST_BYTES
                ? turn
                : turn.thenCompose(inTurn -> checkSize(bytes, elements));
    }

    private CompletableFuture<Void> checkSize(int bytes, long elements) {
        Predicate<KeyspaceLimits> fits = limits -> RequestBounds.allow(limits, bytes, elements);
        return keyspace.limits().admitting(fits).thenAccept(limits -> EtcdError.TOO_LARGE.throwIf(!fits.test(limits)));
    }

    private void handle(Handler target, byte[] encoded, long elements) {
        long parsedBytes = encoded.length + elements * OBJECT_BYTES;
        long[] heldBytes = {holdForRequest(CALL_BYTES + encoded.length)};
        CompletableFuture<?> turn = certificate == null
                ? admit(encoded, elements)
                : passed(certificate).thenCompose(passed -> admit(encoded, elements));
        CompletableFuture<?> handled = turn.thenCompose(admitted -> {
            if (hasEnded) {
                throw Status.CANCELLED.asRuntimeException();
            }
            heldBytes[0] += holdForRequest(parsedBytes);
            try {
                return target.handle(method.request().getParserForType().parseFrom(encoded));
            } catch (InvalidProtocolBufferException e) {
                throw unparsable(e);
            }
        });
        working++;
        var unused = handled.whenComplete((done, failure) -> {
            working--;
            admission.finish();
            if (failure == null) {
                memory.release(heldBytes[0]);
            } else {
                fail(failure);
            }
            settle();
        });
    }

    /** Notes that the client has sent all its requests. */
    public void endInput() {
        hasInputEnded = true;
        if (handler == null && method.takesOneRequest()) {
            fail(EtcdError.other(Status.UNIMPLEMENTED, "the call has no request"));
        }
        settle();
    }

    /** Ends the call if no request is in progress and none can follow. Frees its memory if it is also closed. */
    public void settle() {
        if (working == 0 && isClosed) {
            memory.release(Long.MAX_VALUE);
            if (turnBytes > 0) {
                turns.release(owner, turnBytes);
                turnBytes = 0;
            }
        } else if (working == 0
                && (method.shape() == Method.Shape.UNARY || hasInputEnded)
                && (handler == null || handler.isIdle())) {
            end(
                    method.shape() == Method.Shape.ENDLESS
                            ? Status.CANCELLED.withDescription("ringkv: the stream has no watch left")
                            : Status.OK);
        }
    }

    /** Holds memory for a part of a result and for its encoding, or throws if there is none or the client has left. */
    public <M extends Message> M keep(M part) {
        if (hasEnded) {
            throw Status.CANCELLED.asRuntimeException();
        }
        hold(costOf(part));
        resultBytes += costOf(part);
        return part;
    }

    /** Undoes one {@link #keep}. */
    public void drop(Message part) {
        memory.release(costOf(part));
        resultBytes -= costOf(part);
    }

    /** Undoes every {@link #keep}. */
    public void dropAll() {
        memory.release(resultBytes);
        resultBytes = 0;
    }

    private long costOf(Message part) {
        return OBJECT_BYTES + transport.copies() * part.getSerializedSize();
    }

    /** Whether the client keeps up with the replies. */
    public boolean isReady() {
        return unsentBytes < (pool.used() > pool.limit() / 4 ? SCARCE_UNSENT_BYTES_MAX : UNSENT_BYTES_MAX);
    }

    /** Sends a reply. The large parts of a unary reply were {@linkplain #keep kept}, so nothing can refuse it now. */
    public void send(Message reply) {
        if (!hasEnded) {
            long bytes = method.shape() == Method.Shape.UNARY ? 0 : OBJECT_BYTES + reply.getSerializedSize();
            try {
                hold(bytes);
                emit(reply, bytes);
            } catch (StatusRuntimeException e) {
                fail(e);
            }
        }
    }

    /**
     * Sends a reply for which the caller holds memory. Completes when it has left, and fails if the call ends first.
     */
    public CompletableFuture<?> sendHeld(Message reply) {
        return whenSent(sent -> transport.send(reply, sent));
    }

    /** Like {@link #sendHeld}, for a {@linkplain Transport#sendPart part} of the reply. */
    public CompletableFuture<?> sendPart(Message outline, RangeResponse keys, boolean beginsGap) {
        return whenSent(sent -> transport.sendPart(outline, keys, beginsGap, sent));
    }

    private CompletableFuture<?> whenSent(Consumer<Runnable> sending) {
        CompletableFuture<Boolean> sent = new CompletableFuture<>();
        Runnable cancel = () -> sent.completeExceptionally(Status.CANCELLED.asRuntimeException());
        if (hasEnded) {
            cancel.run();
        } else {
            endListeners.add(cancel);
            sending.accept(() -> sent.complete(true));
        }
        // In a later task, so that the next part is not written from within the transport's write.
        return sent.whenCompleteAsync(
                (done, failure) -> endListeners.remove(cancel), keyspace.hub().loop());
    }

    /**
     * The size up to which a large deletion is collected into one reply. With one more page, {@link #trySend} can still
     * take it.
     */
    public long collectedBytesMax() {
        return Math.max(Math.min(pool.limit(), 2 * REVISION_BYTES_MAX / 3), pool.limit() / 2);
    }

    /** Sends all replies, or none if there is no memory for them now. */
    public boolean trySend(List<? extends Message> replies) {
        long bytes = 0;
        for (Message reply : replies) {
            bytes += OBJECT_BYTES + reply.getSerializedSize();
        }
        if (hasEnded || !memory.tryHold(bytes, unsentBytes == 0, REVISION_BYTES_MAX)) {
            return false;
        }
        replies.forEach(reply -> emit(reply, OBJECT_BYTES + reply.getSerializedSize()));
        return true;
    }

    private void emit(Message reply, long bytes) {
        unsentBytes += bytes;
        transport.send(reply, () -> {
            boolean wasReady = isReady();
            unsentBytes -= bytes;
            memory.release(bytes);
            if (!wasReady && isReady()) {
                keyspace.hub().resumeSoon();
            }
        });
    }

    public void fail(Throwable failure) {
        end(method.statusOf(failure, needsLeader));
    }

    private void end(Status status) {
        if (!hasEnded) {
            hasEnded = true;
            outcomes.accept(status);
            List.copyOf(endListeners).forEach(Runnable::run);
            admission.report(status, clock().nanos() - startNanos);
            if (!isClosed) {
                admission.answerInTurn(status, patience(), () -> {
                    if (!isClosed) {
                        transport.end(status);
                    }
                });
            }
        }
    }

    /** Notes that the client has taken the last reply, or has left. */
    public void close() {
        isClosed = true;
        end(Status.CANCELLED);
        admission.close();
        settle();
    }
}
