package io.ringkv.etcd.call;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.SignedToken;
import java.time.Duration;
import java.time.Instant;

/**
 * Extends a {@link SignedToken} with each use, as etcd does, because some clients sign in only once. As there, each
 * server extends it for itself and forgets that at a restart. Thread-safe.
 *
 * <p>Invariant: only a use at which a token was valid extends it, so an expired token stays expired.
 */
public final class TokensInUse {
    private static final Duration EXTENSION = Duration.ofMinutes(30);

    /** Takes about 16 MiB. The token that was unused for the longest time goes first. */
    private static final int TOKENS_MAX = 65_536;

    private final Cache<String, Instant> extendedUntil =
            CacheBuilder.newBuilder().maximumSize(TOKENS_MAX).build();

    /** What a token claims. The claim of an expired token is malformed. */
    Claim claimOf(SignedToken.Parsed token, Instant now) {
        return isValid(token, now) ? token.claim() : Claim.MALFORMED;
    }

    private boolean isValid(SignedToken.Parsed token, Instant now) {
        if (now.isBefore(token.expiry())) {
            return true;
        }
        Instant until = extendedUntil.getIfPresent(token.claim().secret());
        return until != null && now.isBefore(until);
    }

    /** Notes the use of a token whose signature is right. One that is far from its expiry takes no memory. */
    void noteUse(SignedToken.Parsed token, Instant now) {
        Instant until = now.plus(EXTENSION);
        if (!until.isBefore(token.expiry()) && isValid(token, now)) {
            extendedUntil.put(token.claim().secret(), until);
        }
    }
}
