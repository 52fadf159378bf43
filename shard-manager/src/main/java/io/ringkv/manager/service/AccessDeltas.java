package io.ringkv.manager.service;

import io.ringkv.auth.rules.Policy;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.support.collect.RecentKeys;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which keyspaces the latest versions of the access rules have changed, so that members get only those.
 * Thread-safe.
 */
public final class AccessDeltas {
    /** A member that lags by more changes gets the whole rules. */
    private static final int CHANGES_MAX = 8_192;

    private final RecentKeys<String> changed = new RecentKeys<>(CHANGES_MAX, 0);
    private final Map<Long, Long> positionsByFingerprint = new LinkedHashMap<>();
    private Policy latest = Policy.NONE;

    /** Notes a version that a member may come to enforce. */
    public synchronized void note(Policy rules) {
        if (rules.version() > latest.version()) {
            rules.changedSince(latest).forEach(changed::add);
            latest = rules;
            positionsByFingerprint.put(rules.fingerprint(), changed.position());
        }
        if (positionsByFingerprint.size() > CHANGES_MAX) {
            positionsByFingerprint.remove(
                    positionsByFingerprint.keySet().iterator().next());
        }
    }

    /** Returns the delta to these rules or later ones; null if the changes since the fingerprint are not known. */
    synchronized @Nullable AccessDelta between(long fingerprint, Policy rules) {
        note(rules);
        Long position = positionsByFingerprint.get(fingerprint);
        Set<String> keyspaces = position == null ? null : changed.since(position);
        return keyspaces == null ? null : latest.deltaFrom(fingerprint, keyspaces);
    }
}
