package io.ringkv.auth;

import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.time.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Caller} is checked against, and where its actions are audited. Only {@link AccessControl} changes it.
 * Thread-safe.
 */
final class Enforcement {
    final Authenticator authenticator;
    final AuditLog audit;
    final OpenDeletions openDeletions;
    volatile Policy policy = Policy.NONE;

    /** Whether the policy is known to say correctly if authentication is enabled. */
    volatile boolean isCurrent;

    /** Whether the leading manager has confirmed the policy since this process started. */
    volatile boolean isConfirmed;

    /** Whether rights are checked whatever the policy says, so that only members are served before the first user. */
    volatile boolean isRequired;

    Enforcement(Authenticator authenticator, AuditLog audit, NanoClock clock) {
        this.authenticator = authenticator;
        this.audit = audit;
        this.openDeletions = new OpenDeletions(audit, clock);
    }

    boolean checksRights(Policy present, String keyspace) {
        return isRequired || present.checksRightsIn(keyspace);
    }

    /**
     * The policy to enforce; null while it is not known whether authentication is enabled.
     *
     * @param keyspace that of a call on an etcd port, whose root may have protected it while this server was down
     */
    @Nullable
    Policy trustedPolicy(String keyspace) {
        // In this order, because the policy is set before it is confirmed.
        boolean wasConfirmed = isConfirmed;
        boolean wasCurrent = isCurrent;
        Policy present = policy;
        boolean isKnown = wasConfirmed || (wasCurrent && !present.hasUser(KeyspaceNames.rootOf(keyspace)));
        return isKnown || present.checksRightsIn(keyspace) ? present : null;
    }
}
