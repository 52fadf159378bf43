package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.Expectation;
import io.ringkv.client.FencingToken;
import io.ringkv.client.LeaseId;
import io.ringkv.client.Leases;
import io.ringkv.client.LockOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The life of one lease: it acquires a lock, writes under it, gives it up or loses it, and then keeps writing as if it
 * had not noticed.
 *
 * <p>A holder uses either the client's lock, which waits and renews by itself, or the requests that such a lock
 * consists of. Only the latter can stop renewing, as a paused process does. Used by one thread.
 */
final class LockHolder {
    private static final Duration TTL = Duration.ofSeconds(5);
    private static final Duration SHORT_HOLD = Duration.ofMillis(200);
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(1);
    private static final Duration LONGEST_LINGERING = TTL.multipliedBy(4);

    private enum Phase {
        NEW,
        HALF_STARTED,
        HOLDING,
        /** It no longer renews, and waits to notice the end. */
        LINGERING,
        ENDED,
        FINISHED
    }

    private final KeySpace space;
    private final String name;
    private final String lock;
    private final String guarded;
    private final boolean usesClientLock;
    private final SplittableRandom random;
    private Phase phase = Phase.NEW;
    private long phaseEndNanos;
    private long renewedNanos;
    private @Nullable LeaseId lease;
    private @Nullable DistributedLock clientLock;
    private @Nullable FencingToken token;
    private boolean hasKey;
    private boolean hasWritten;
    private boolean hasNoticedEnd;

    /** @param name unique in the run; names the lease and the key that is attached to it */
    LockHolder(
            KeySpace space, String name, String lock, String guarded, boolean usesClientLock, SplittableRandom random) {
        this.space = space;
        this.name = name;
        this.lock = lock;
        this.guarded = guarded;
        this.usesClientLock = usesClientLock;
        this.random = random;
    }

    boolean isFinished() {
        return phase == Phase.FINISHED || (phase != Phase.NEW && lease == null);
    }

    WorkloadCall next() {
        if (token != null && !hasWritten) {
            // On a slow cluster, the time for holding the lock may be over before the first write.
            hasWritten = true;
            return write(token);
        }
        boolean isOver = hasNoticedEnd || System.nanoTime() - phaseEndNanos > 0;
        return switch (phase) {
            case NEW -> {
                phase = Phase.HALF_STARTED;
                yield usesClientLock ? acquireClientLock() : attach();
            }
            case HALF_STARTED -> {
                enter(Phase.HOLDING, random.nextInt(12) == 0 ? TTL.plus(SHORT_HOLD) : SHORT_HOLD);
                yield usesClientLock ? attach() : acquire();
            }
            case HOLDING -> {
                if (isOver) {
                    yield giveUp();
                }
                yield System.nanoTime() - renewedNanos > TTL.toNanos() / 3 ? renew() : work();
            }
            case LINGERING -> {
                phase = isOver ? Phase.ENDED : phase;
                yield work();
            }
            case ENDED, FINISHED -> {
                phase = Phase.FINISHED;
                yield renew();
            }
        };
    }

    private void enter(Phase next, Duration length) {
        phase = next;
        phaseEndNanos = System.nanoTime() + length.toNanos();
    }

    private WorkloadCall giveUp() {
        DistributedLock held = clientLock;
        if (held != null && random.nextInt(4) > 0) {
            // A release also revokes the lease, which the history does not show.
            hasKey = false;
            enter(Phase.LINGERING, SHORT_HOLD);
            return new WorkloadCall(
                    Function.RELEASE, lock, Datum.of(held.token().value()), refusedBy(ErrorCode.LOCK_LOST, access -> {
                        Access.await(held.release());
                        return Answer.done();
                    }));
        }
        enter(Phase.LINGERING, LONGEST_LINGERING);
        if (held == null && random.nextInt(token == null ? 8 : 2) == 0) {
            return work();
        }
        return new WorkloadCall(Function.REVOKE, name, Datum.nothing(), access -> {
            Access.await(
                    held == null
                            ? access.client().leases().revoke(lease())
                            : held.lease().revoke());
            return Answer.done();
        });
    }

    private WorkloadCall work() {
        FencingToken held = token;
        return held != null && (!hasKey || random.nextBoolean()) ? write(held) : exists();
    }

    private WorkloadCall acquireClientLock() {
        LockOptions options = LockOptions.defaults().withTtl(TTL).withMaxWait(LONGEST_WAIT);
        return new WorkloadCall(Function.ACQUIRE, lock, Datum.of(name), refusedBy(ErrorCode.KEY_EXISTS, access -> {
            DistributedLock held = access.blocking().lock(space.key(lock), options);
            clientLock = held;
            lease = held.lease().id();
            token = held.token();
            return Answer.of(Datum.of(held.token().value()));
        }));
    }

    private WorkloadCall acquire() {
        return new WorkloadCall(Function.ACQUIRE, lock, Datum.of(name), access -> {
            CompareAndSetResult created = access.blocking()
                    .compareAndSet(
                            space.key(lock),
                            Expectation.absent(),
                            Bytes.utf8(name),
                            access.write().withLease(lease()));
            if (!created.applied()) {
                return Answer.refusedUnseen();
            }
            token = new FencingToken(space.key(lock), created.revision());
            return Answer.of(Datum.of(created.revision()));
        });
    }

    private WorkloadCall attach() {
        return new WorkloadCall(Function.ATTACH, name, Datum.of(TTL.toMillis()), access -> {
            Leases leases = access.client().leases();
            renewedNanos = System.nanoTime();
            LeaseId id = lease;
            if (id == null) {
                id = Access.await(leases.grant(TTL));
            } else {
                Access.await(leases.renew(id));
            }
            access.blocking().put(space.key(name), Bytes.empty(), access.write().withLease(id));
            lease = id;
            hasKey = true;
            return Answer.done();
        });
    }

    private WorkloadCall renew() {
        return new WorkloadCall(Function.RENEW, name, Datum.nothing(), refusedBy(ErrorCode.LEASE_ENDED, access -> {
            long sentNanos = System.nanoTime();
            Access.await(access.client().leases().renew(lease()));
            renewedNanos = sentNanos;
            return Answer.done();
        }));
    }

    private WorkloadCall exists() {
        return new WorkloadCall(Function.EXISTS, name, Datum.nothing(), access -> {
            boolean exists = access.blocking()
                    .get(space.key(name), access.read())
                    .entry()
                    .isPresent();
            hasNoticedEnd |= !exists && token == null;
            return Answer.of(Datum.of(Boolean.toString(exists)));
        });
    }

    private WorkloadCall write(FencingToken held) {
        Bytes key = space.key(guarded);
        return new WorkloadCall(
                Function.GUARDED_WRITE, lock, Datum.of(held.value()), refusedBy(ErrorCode.LOCK_LOST, access -> {
                    String replaced = access.blocking()
                            .transact(
                                    transaction -> {
                                        String stored = transaction
                                                .get(key)
                                                .map(KeySpace::text)
                                                .orElse("0");
                                        transaction.guard(held);
                                        transaction.put(key, Bytes.utf8(Long.toString(held.value())));
                                        return stored;
                                    },
                                    access.write());
                    return Answer.of(Datum.of(replaced));
                }));
    }

    /** Takes one error for a valid reply. */
    private WorkloadCall.Action refusedBy(ErrorCode code, WorkloadCall.Action action) {
        return access -> {
            try {
                return action.perform(access);
            } catch (RingKvException e) {
                if (e.code() != code) {
                    throw e;
                }
                hasNoticedEnd = true;
                return Answer.refusedUnseen();
            }
        };
    }

    private LeaseId lease() {
        return Objects.requireNonNull(lease, "lease");
    }
}
