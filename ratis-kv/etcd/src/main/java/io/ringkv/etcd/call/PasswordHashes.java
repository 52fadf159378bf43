package io.ringkv.etcd.call;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.ringkv.auth.AccessControl;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.support.Passwords;
import java.util.concurrent.CompletableFuture;

/**
 * Makes the password hashes of a server's etcd ports. Thread-safe.
 *
 * <p>etcd cannot check a PBKDF2 hash. When a user with one signs in, this also keeps a bcrypt hash of its password in
 * memory, so that the user who takes a snapshot can sign in to the etcd that is restored from it.
 */
public final class PasswordHashes {
    private static final int CONVERTED_MAX = 4_096;

    private final AccessControl access;
    private final Cache<PasswordHash, CompletableFuture<PasswordHash>> converted =
            CacheBuilder.newBuilder().maximumSize(CONVERTED_MAX).build();

    public PasswordHashes(AccessControl access) {
        this.access = access;
    }

    /** Hashes a new password, as {@link AccessControl#hash} describes. */
    public CompletableFuture<PasswordHash> create(String keyspace, String password) {
        return access.hash(keyspace, () -> Passwords.hashInKeyspace(password));
    }

    /** Notes that the password matches the stored hash. */
    void signedIn(String keyspace, PasswordHash stored, String password) {
        if (!stored.getBcrypt() && Passwords.fitsBcrypt(password)) {
            try {
                var unused = converted
                        .asMap()
                        .computeIfAbsent(stored, first -> access.hash(keyspace, () -> Passwords.bcrypt(password)));
            } catch (RingKvException overloaded) {
                // The sign-in is valid, and the next one tries again.
            }
        }
    }

    /** Completes with a bcrypt hash of the same password if one is known, and otherwise with the stored hash. */
    public CompletableFuture<PasswordHash> forEtcd(PasswordHash stored) {
        return converted.asMap().getOrDefault(stored, CompletableFuture.completedFuture(stored));
    }
}
