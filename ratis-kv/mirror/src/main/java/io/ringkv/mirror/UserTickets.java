package io.ringkv.mirror;

import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Orders the changes of a mirror's users, which the managers keep, with the changes of its record in the shard. The
 * methods block.
 *
 * <p>Invariant: a change that was checked against an earlier record never applies after the users were
 * {@linkplain #read read} for a later one. Its sender sets a ticket before the check, and the reader ends that ticket.
 */
final class UserTickets {
    /** A following process may end the ticket of a promotion a few times before it pauses. */
    private static final int TRIES_MAX = 5;

    private final MirrorTarget target;

    UserTickets(MirrorTarget target) {
        this.target = target;
    }

    /** The rules of the cluster, after ending any change of the mirror's users that is under way. */
    AccessRules read() {
        AccessRules cluster = Waits.result(target.users.read(target.name()));
        if (KeyspaceRules.ticketOf(cluster, target.name()) == 0) {
            return cluster;
        }
        target.users.setTicket(target.name(), 0);
        return Waits.result(target.users.read(target.name()));
    }

    /**
     * Prepares a change now, and returns the step that makes it.
     *
     * @param check fails if the change no longer fits the mirror's record
     * @param prepare returns the change for a ticket
     */
    Runnable guard(Runnable check, LongFunction<Runnable> prepare) {
        long ticket = next();
        Runnable change = prepare.apply(ticket);
        return () -> hold(ticket, () -> {
            check.run();
            change.run();
            return true;
        });
    }

    /** A new ticket. */
    long next() {
        return target.random.nextLong(1, Long.MAX_VALUE);
    }

    /** Sets a ticket, and then runs a step that checks the mirror's record and makes a change with that ticket. */
    <T> T hold(long ticket, Supplier<T> step) {
        for (int tries = 1; ; tries++) {
            try {
                return holdOnce(ticket, step);
            } catch (RingKvException e) {
                if (e.code() != ErrorCode.CONDITION_FAILED || tries == TRIES_MAX) {
                    throw e;
                }
            }
        }
    }

    /**
     * Like {@link #hold}, but gives way to a process that ends the ticket. If both sides tried again at once, each
     * would keep ending the other's ticket.
     */
    <T> T holdOnce(long ticket, Supplier<T> step) {
        target.users.setTicket(target.name(), ticket);
        return step.get();
    }
}
