package io.ringkv.auth;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.rpc.support.Secrets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Checks passwords and tokens. A password is hashed once per process, in its keyspace's turn; afterwards a keyed digest
 * in memory recognizes it. Thread-safe.
 *
 * <p>Invariant: every new guess for a user costs its address a token, and without one no guess is compared, not even a
 * correct one. Otherwise the digest would allow fast guessing. A guess that is abandoned before its hash gets the token
 * back only while the digest of the right password is unknown, because otherwise the wait shows that it is wrong.
 */
final class Authenticator {
    static final int GUESSES_BURST = 10;
    static final long GUESS_INTERVAL_MILLIS = 2_000;

    /** For each keyspace. It lets the services behind one proxy sign in together. */
    static final int QUEUED_PER_ADDRESS_MAX = 512;

    static final int HASHES_BURST = 50;
    private static final long HASH_INTERVAL_MILLIS = 1_000;
    private static final int ENTRIES_MAX = 16_384;
    /** Names share this many buckets per address, so that one address cannot evict its own buckets. */
    private static final int NAME_SLOTS = 1_024;

    private final HashQueue hasher;
    private final NanoClock clock;
    private final ByteString key = Secrets.random(Secrets.DIGEST_BYTES);
    private final Map<String, TokenBucket> buckets = leastRecentlyUsed();
    private final Map<String, TokenBucket> keyspaceBuckets = leastRecentlyUsed();
    private final Map<ByteString, Boolean> wrong = leastRecentlyUsed();
    private final Map<ByteString, Boolean> right = leastRecentlyUsed();
    /** The stored hashes whose password is in {@link #right}. */
    private final Map<ByteString, Boolean> recognized = leastRecentlyUsed();

    private final Map<ByteString, Check> running = new HashMap<>();
    private final Multiset<String> queued = HashMultiset.create();

    /** One hash, with the callers that wait for it. */
    private static final class Check {
        /** A hash for which more callers have asked is always made. */
        private static final int CALLERS_MAX = 16;

        final CompletableFuture<ByteString> proof = new CompletableFuture<>();
        private final List<BooleanSupplier> haveLeft = new ArrayList<>(1);

        void join(BooleanSupplier hasLeft) {
            haveLeft.removeIf(BooleanSupplier::getAsBoolean);
            if (haveLeft.size() <= CALLERS_MAX) {
                haveLeft.add(haveLeft.size() == CALLERS_MAX ? () -> false : hasLeft);
            }
        }

        boolean isAbandoned() {
            return haveLeft.stream().allMatch(BooleanSupplier::getAsBoolean);
        }
    }

    Authenticator(HashQueue hasher, NanoClock clock) {
        this.hasher = hasher;
        this.clock = clock;
    }

    /**
     * Returns the proof for {@link Policy#rightsOf(Claim, ByteString)}, which is empty if the secret is wrong.
     *
     * @param host the caller's address without its port
     * @param hasLeft whether the caller has given up; its password is then not hashed
     * @throws RingKvException SIGN_IN_THROTTLED or OVERLOADED
     */
    synchronized CompletableFuture<ByteString> prove(Policy policy, Claim claim, String host, BooleanSupplier hasLeft) {
        boolean isToken = claim.kind() == Claim.Kind.TOKEN;
        PasswordHash stored = policy.user(claim.user()).getPassword();
        // With the stored hash in it, a changed password invalidates what is known about the old one.
        ByteString guess = Secrets.digest(key.concat(Secrets.digest(stored.getHash()))
                .concat(ByteString.copyFromUtf8(claim.kind() + " " + claim.user() + " " + claim.secret())));
        ByteString tokenDigest = isToken ? Secrets.digest(claim.secret()) : ByteString.EMPTY;
        boolean isValidToken = isToken && policy.rightsOf(claim, tokenDigest) != null;
        // A client that repeats an outdated secret learns nothing, and must not lock out others on its host.
        if (!isValidToken && wrong.containsKey(guess)) {
            return CompletableFuture.completedFuture(ByteString.EMPTY);
        }
        if (isValidToken) {
            // A token cannot be guessed, so failures of others need not hold it up.
            return CompletableFuture.completedFuture(tokenDigest);
        }
        TokenBucket guesses = available(
                host + " " + Math.floorMod(claim.user().hashCode(), NAME_SLOTS),
                policy.keyspaceOfUser(claim.user()),
                GUESSES_BURST,
                GUESS_INTERVAL_MILLIS);
        Check same = running.get(guess);
        if (same != null) {
            same.join(hasLeft);
            return same.proof;
        }
        if (right.get(guess) != null) {
            recognized.put(stored.getHash(), true);
            return CompletableFuture.completedFuture(stored.getHash());
        }
        guesses.take(clock.nanos());
        if (isToken) {
            wrong.put(guess, true);
            return CompletableFuture.completedFuture(ByteString.EMPTY);
        }
        return hash(policy, claim, guess, guesses, host, hasLeft);
    }

    private CompletableFuture<ByteString> hash(
            Policy policy, Claim claim, ByteString guess, TokenBucket guesses, String host, BooleanSupplier hasLeft) {
        String owner = policy.keyspaceOfUser(claim.user());
        List<TokenBucket> hashes = hashBuckets(host, owner);
        String sender = host + " " + owner;
        if (queued.count(sender) >= QUEUED_PER_ADDRESS_MAX) {
            throw HashQueue.overloaded();
        }
        PasswordHash stored = policy.user(claim.user()).getPassword();
        Check check = new Check();
        check.join(hasLeft);
        hasher.add(owner, () -> {
            if (!takeTurn(sender, guess, stored, check, guesses, hashes)) {
                // A caller that is still there asks again, and then learns that it is throttled.
                check.proof.complete(ByteString.EMPTY);
                return;
            }
            boolean isRight = false;
            try {
                isRight = matches(claim.secret(), stored, policy);
            } finally {
                remember(guess, stored, isRight, guesses, hashes);
                check.proof.complete(isRight ? stored.getHash() : ByteString.EMPTY);
            }
        });
        queued.add(sender);
        running.put(guess, check);
        return check.proof;
    }

    /** One keyspace gets half of an address's wrong passwords, so that it cannot lock out others behind its proxy. */
    private List<TokenBucket> hashBuckets(String host, String owner) {
        TokenBucket ofAddress = available(host, "", HASHES_BURST, HASH_INTERVAL_MILLIS);
        String ofKeyspace = host + " keyspace " + Math.floorMod(owner.hashCode(), NAME_SLOTS);
        return owner.isEmpty()
                ? List.of(ofAddress)
                : List.of(ofAddress, available(ofKeyspace, owner, HASHES_BURST / 2, 2 * HASH_INTERVAL_MILLIS));
    }

    /** An address pays when a hash begins, and not while it waits, so that only wrong passwords use up its tokens. */
    private synchronized boolean takeTurn(
            String sender,
            ByteString guess,
            PasswordHash stored,
            Check check,
            TokenBucket guesses,
            List<TokenBucket> hashes) {
        queued.remove(sender);
        boolean isAbandoned = check.isAbandoned();
        if (isAbandoned && !recognized.containsKey(stored.getHash())) {
            guesses.giveBack();
        }
        if (isAbandoned || hashes.stream().anyMatch(bucket -> bucket.waitNanos(clock.nanos()) > 0)) {
            running.remove(guess);
            return false;
        }
        hashes.forEach(bucket -> bucket.take(clock.nanos()));
        return true;
    }

    /** A refusal computes one hash of each kind in use, so a user who does not exist takes as long as one who does. */
    private static boolean matches(String password, PasswordHash stored, Policy policy) {
        boolean exists = !stored.getHash().isEmpty();
        if (exists && Passwords.matches(password, stored)) {
            return true;
        }
        if (!exists || stored.getBcrypt()) {
            var unused = Secrets.hash(password, Secrets.ITERATIONS);
        }
        if (!stored.getBcrypt()
                && policy.users().anyMatch(user -> user.getPassword().getBcrypt())) {
            var unused = Passwords.bcrypt("");
        }
        return false;
    }

    private synchronized void remember(
            ByteString guess, PasswordHash stored, boolean isRight, TokenBucket guesses, List<TokenBucket> hashes) {
        running.remove(guess);
        (isRight ? right : wrong).put(guess, true);
        if (isRight) {
            recognized.put(stored.getHash(), true);
            guesses.giveBack();
            hashes.forEach(TokenBucket::giveBack);
        }
    }

    /** A keyspace has a bucket of its own, unless so many are in use that one would have to be forgotten. */
    private TokenBucket available(String name, String keyspace, int burst, long intervalMillis) {
        long now = clock.nanos();
        String own = name + " in " + keyspace;
        boolean isOwn = !keyspace.isEmpty() && (keyspaceBuckets.containsKey(own) || makeRoom(now));
        TokenBucket bucket = (isOwn ? keyspaceBuckets : buckets)
                .computeIfAbsent(isOwn ? own : name, first -> new TokenBucket(burst, intervalMillis, now));
        long waitNanos = bucket.waitNanos(now);
        if (waitNanos > 0) {
            throw RingKvException.builder(ErrorCode.SIGN_IN_THROTTLED)
                    .sentence("Too many sign-ins from this address have failed")
                    .retryAfterMillis(TimeUnit.NANOSECONDS.toMillis(waitNanos) + 1)
                    .build();
        }
        return bucket;
    }

    private boolean makeRoom(long now) {
        Iterator<TokenBucket> oldest = keyspaceBuckets.values().iterator();
        if (keyspaceBuckets.size() == ENTRIES_MAX && oldest.next().isFull(now)) {
            oldest.remove();
        }
        return keyspaceBuckets.size() < ENTRIES_MAX;
    }

    private static <K, V> Map<K, V> leastRecentlyUsed() {
        return new LinkedHashMap<>(16, 0.75f, true) {
            @Override
            protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
                return size() > ENTRIES_MAX;
            }
        };
    }
}
