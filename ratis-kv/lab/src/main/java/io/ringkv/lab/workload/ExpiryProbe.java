package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.FencingToken;
import io.ringkv.client.LeaseId;
import io.ringkv.client.Leases;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.Workload.Operator;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * A caller of {@link ContentionWorkload} that creates a key, lets its TTL pass or revokes its lease, and reads it until
 * it is gone. Each call that succeeds chooses the next one; after a failure the probe starts over. Used by one thread.
 */
final class ExpiryProbe implements Operator {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The lease is never renewed, and must last until it is revoked. */
    private static final Duration LEASE_TTL = Duration.ofMinutes(2);

    static final Duration KEY_TTL = Duration.ofSeconds(1);

    private final String name;
    private final Bytes key;
    private final Bytes guarded;
    private final Operator first;
    private Operator following;

    ExpiryProbe(KeySpace space, String name, boolean usesLease) {
        this.name = name;
        key = space.key(name);
        guarded = space.part("guarded", name);
        first = usesLease ? this::holdAndRevoke : this::putWithTtl;
        following = first;
    }

    @Override
    public WorkloadCall next() {
        Operator current = following;
        following = first;
        return current.next();
    }

    private WorkloadCall putWithTtl() {
        return call(name, "put", access -> {
            access.blocking().put(key, Bytes.empty(), access.write().withTtl(KEY_TTL));
            long dueNanos = System.nanoTime() + KEY_TTL.toNanos();
            following = () -> read(dueNanos);
        });
    }

    private WorkloadCall holdAndRevoke() {
        return call(name, "hold-and-revoke", access -> {
            // The token is the revision that creates the key, and a failed round may have left the key behind.
            access.blocking().delete(key, access.write());
            Leases leases = access.client().leases().withTimeout(access.timeout());
            LeaseId lease = Access.await(leases.grant(LEASE_TTL));
            FencingToken token = new FencingToken(
                    key,
                    access.blocking()
                            .put(key, Bytes.empty(), access.write().withLease(lease))
                            .revision());
            write(token, access);
            Access.await(leases.revoke(lease));
            long dueNanos = System.nanoTime();
            following = () -> writeRevoked(token, dueNanos);
        });
    }

    private WorkloadCall writeRevoked(FencingToken token, long dueNanos) {
        return new WorkloadCall(Function.REVOKED_WRITE, name, Datum.nothing(), access -> {
            following = () -> read(dueNanos);
            try {
                write(token, access);
                return Answer.done();
            } catch (RingKvException e) {
                if (e.code() != ErrorCode.LOCK_LOST) {
                    throw e;
                }
                return Answer.refusedUnseen();
            }
        });
    }

    private void write(FencingToken token, Access access) {
        access.blocking()
                .transact(
                        transaction -> {
                            transaction.guard(token);
                            transaction.put(guarded, Bytes.empty());
                            return true;
                        },
                        access.write());
    }

    private WorkloadCall read(long dueNanos) {
        LockSupport.parkNanos(Math.max(POLL_NANOS, dueNanos - System.nanoTime()));
        long overdueMillis = Math.max(0, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - dueNanos));
        return new WorkloadCall(Function.OVERDUE_READ, name, Datum.of(overdueMillis), access -> {
            boolean exists = access.blocking().get(key, access.read()).entry().isPresent();
            if (exists) {
                following = () -> read(dueNanos);
            }
            return Answer.of(Datum.of(Boolean.toString(exists)));
        });
    }

    static WorkloadCall call(String contended, String what, Consumer<Access> action) {
        return new WorkloadCall(Function.CONTEND, contended, Datum.of(what), access -> {
            action.accept(access);
            return Answer.done();
        });
    }
}
