package io.ringkv.auth.rules;

import io.ringkv.memory.FairPool;

/**
 * How much of a limited table one user may take: three quarters of what the others leave, and at least a hundredth. A
 * fixed quota would either waste the table of a cluster with one user, or let a few users fill it. Pure.
 */
public final class UserShare {
    private UserShare() {}

    /** False for members, and while authentication is disabled. */
    public static boolean appliesTo(Rights rights) {
        return !rights.user().isEmpty() && !rights.meets(Requirement.MEMBER);
    }

    /** Whether a user who has {@code own} of the {@code total} entries may add no more. */
    public static boolean isUsedUp(long own, long total, long limit) {
        return FairPool.isShareUsedUp(own, total, limit);
    }

    /** The sentence of a refusal. */
    public static String describe(long own, long limit, String what) {
        return "The user has " + own + " of the " + limit + " " + what + ", and the rest is reserved for others";
    }
}
