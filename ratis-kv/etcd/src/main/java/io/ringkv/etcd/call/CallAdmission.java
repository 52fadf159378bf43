package io.ringkv.etcd.call;

import com.ibm.etcd.api.TxnRequest;
import io.grpc.Status;
import io.ringkv.admission.Admission;
import io.ringkv.admission.WaitReason;
import io.ringkv.etcd.keyspace.AdmissionQueue;
import io.ringkv.etcd.keyspace.AdmissionQueue.Ticket;
import io.ringkv.fairness.Work;
import io.ringkv.rpc.KeyspaceReadOpOrBuilder;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Takes one call through the {@link AdmissionQueue} of its keyspace. A request passes the queue before it is parsed, so
 * every method is charged, even one that fails or never reaches the shard. That turn also serves the call's first
 * request to the shard, and each further one passes the queue again. Confined to the port's event loop.
 */
final class CallAdmission {
    private static final CompletableFuture<?> AT_ONCE = CompletableFuture.allOf();

    private final Method method;
    private final KeyspaceAccess access;
    private final AdmissionQueue queue;
    private final Set<Runnable> endListeners;

    /** The turn of the call itself, until a request to the shard uses it. */
    private @Nullable Ticket unused;

    private boolean hasEntered;
    private int requestBytes;
    private Runnable leaveRefusals = () -> {};
    private long waitedNanos;
    private long longestNanos;
    private WaitReason reason = WaitReason.SHARE;

    /** @param endListeners run when the call ends */
    CallAdmission(Method method, KeyspaceAccess access, AdmissionQueue queue, Set<Runnable> endListeners) {
        this.method = method;
        this.access = access;
        this.queue = queue;
        this.endListeners = endListeners;
    }

    /** Completes when a request of the client may be parsed. Streams have no rate, so that they outlast a flood. */
    CompletableFuture<?> admit(byte[] request, Duration patience) {
        boolean isPublic = method.trait() == Method.Trait.PUBLIC;
        hasEntered = true;
        requestBytes = request.length;
        if (method.work() == Work.Kind.RENEWAL) {
            // It passes the queue on its way to the shard.
            return AT_ONCE;
        }
        if (method.work().isExempt() || isAnonymous()) {
            Ticket ticket = access.client().enterIfFlooding(request.length);
            return ticket == null ? AT_ONCE : turnOf(ticket).thenRun(ticket::finish);
        }
        boolean onlyReads = method.request() instanceof TxnRequest && EncodedTxn.onlyReads(request);
        Work work = new Work(access.keyspace(), onlyReads ? Work.Kind.OTHER : method.work(), request.length);
        if (!method.takesOneRequest()) {
            return pass(work, patience);
        }
        unused = isPublic ? queue.enter(work, patience) : queue.enterAtRate(work, patience);
        return turnOf(unused);
    }

    /** A public call without a user may be any tenant's. */
    private boolean isAnonymous() {
        return method.trait() == Method.Trait.PUBLIC && !access.caller().isSignedInUser();
    }

    /**
     * Sends the status of a call. A refusal needs a turn for that, as does a failure before the call has entered the
     * queue.
     */
    void answerInTurn(Status status, Duration patience, Runnable answer) {
        if (status.isOk() || (hasEntered && !EtcdError.isRefusal(status))) {
            answer.run();
        } else {
            EtcdConnection client = access.client();
            leaveRefusals = client.refuseInTurn(
                    isAnonymous() ? client.owner() : access.keyspace(), requestBytes, patience, answer);
        }
    }

    /** Notes that the client has left. */
    void close() {
        leaveRefusals.run();
    }

    /** Completes in a turn that sends nothing itself. */
    CompletableFuture<?> pass(Work work, Duration patience) {
        Ticket ticket = queue.enter(work, patience);
        return turnOf(ticket).thenRun(ticket::finish);
    }

    /** The keys of a lease are exempt only for a renewal, which may have to check the rights to them. */
    Work workOf(KeyspaceReadOpOrBuilder read) {
        return read.getLease().hasKeysFrom() && method.work() != Work.Kind.RENEWAL
                ? new Work(access.keyspace(), Work.Kind.OTHER, 0)
                : Work.ofRead(access.keyspace(), read);
    }

    /** Sends a request to the shard or the managers in its turn. */
    <T> CompletableFuture<T> send(
            Work work,
            Duration patience,
            Supplier<CompletableFuture<T>> request,
            ToLongFunction<@Nullable T> laterCost) {
        Ticket own = unused;
        if (own != null && covers(own.work().kind(), work.kind())) {
            unused = null;
            return own.send(work, request, laterCost);
        }
        boolean isOfLock = work.kind() == Work.Kind.WRITE && method.trait() == Method.Trait.WAITS;
        Ticket ticket = isOfLock ? queue.enterLockWrite(work) : queue.enter(work, patience);
        return (isOfLock ? ticket.turn() : turnOf(ticket)).thenCompose(turn -> ticket.send(work, request, laterCost));
    }

    /** A request whose kind has a bound in flight needs a turn of that kind. */
    private static boolean covers(Work.Kind turn, Work.Kind request) {
        return turn == request || request == Work.Kind.READ || request == Work.Kind.OTHER;
    }

    /** A request that has to wait leaves the queue when the call ends. */
    private CompletableFuture<?> turnOf(Ticket ticket) {
        if (ticket.turn().isDone()) {
            return ticket.turn();
        }
        Runnable cancel = ticket::cancel;
        endListeners.add(cancel);
        return ticket.turn().whenComplete((turn, failure) -> {
            endListeners.remove(cancel);
            waitedNanos += ticket.waitedNanos();
            if (ticket.waitedNanos() > longestNanos) {
                longestNanos = ticket.waitedNanos();
                reason = ticket.reason();
            }
        });
    }

    /** Notes that the work for a request of the client has ended. */
    void finish() {
        if (unused != null) {
            unused.finish();
            unused = null;
        }
    }

    /** Offers a call that has waited to the log of slow requests, without a lock call's wait for the lock. */
    void report(Status status, long totalNanos) {
        if (waitedNanos > 0 && method.takesOneRequest()) {
            access.client()
                    .server()
                    .admission()
                    .ended(new Admission.DelayedCall(
                            method.name(),
                            access.keyspace(),
                            status.getCode().name(),
                            method.trait() == Method.Trait.WAITS ? waitedNanos : totalNanos,
                            waitedNanos,
                            reason));
        }
    }
}
