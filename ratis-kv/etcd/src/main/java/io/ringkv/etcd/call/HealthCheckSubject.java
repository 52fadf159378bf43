package io.ringkv.etcd.call;

import io.ringkv.auth.Caller;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Finds the keyspace that a health check is about. Stateless. */
public final class HealthCheckSubject {
    private HealthCheckSubject() {}

    /**
     * Returns the keyspace that the token or the certificate names, unless it is the port's own. It fails if the calls
     * of this user would be refused there, so that no other client learns its health.
     *
     * @param token empty for the user of the client certificate
     */
    public static CompletableFuture<Optional<RemoteKeyspace>> otherKeyspace(
            EtcdConnection client, String token, String action) {
        try {
            Caller found = client.callerOf(token, client.server().clock().instant());
            String own = client.port().keyspace();
            String named = client.namedKeyspace();
            if (!client.port().isShared()
                    || (client.callerKeyspace().equals(own) && (named.isEmpty() || named.equals(own)))) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            KeyspaceAccess access = KeyspaceAccess.of(client, found, action, !token.isEmpty());
            access.requireAny();
            RemoteKeyspace keyspace = client.server().keyspaces().apply(access.keyspace());
            CertificateCheck check = CertificateCheck.of(access);
            return (check == null ? CompletableFuture.allOf() : check.verify(keyspace::read))
                    .thenApply(passed -> Optional.of(keyspace));
        } catch (RuntimeException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }
}
