package io.ringkv.etcd.call;

import io.grpc.Status;
import io.ringkv.auth.rules.Claim;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.keyspace.KeyspaceReads;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.UnboundCertificates;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the client certificate of a call with the record of its keyspace, which only the shard has. Confined to the
 * port's event loop.
 *
 * <p>Invariant: no request of the call is handled unless the certificate names the id of the keyspace or of one that it
 * continues, or carries only a name and {@link UnboundCertificates} admits it. At feature level 7, the latter must have
 * been issued while the name is known to have been the owner's.
 */
final class CertificateCheck {
    private final KeyspaceAccess access;
    private final CertificateScope scope;

    /** A future runs its dependents in reverse order, and the requests of a stream must keep theirs. */
    private final Queue<CompletableFuture<Boolean>> waiting = new ArrayDeque<>();

    private @Nullable CompletableFuture<?> result;

    private CertificateCheck(KeyspaceAccess access, CertificateScope scope) {
        this.access = access;
        this.scope = scope;
    }

    /** Returns null if the call needs no check. */
    static @Nullable CertificateCheck of(KeyspaceAccess access) {
        Claim claim = access.caller().claim();
        if (claim.kind() != Claim.Kind.CERTIFICATE) {
            return null;
        }
        EtcdConnection client = access.client();
        CertificateScope scope = new CertificateScope(
                access.keyspace(),
                client.policy().deleted(access.keyspace()),
                client.policy().confirmed(access.keyspace()),
                client.datesCertificates());
        boolean isNeeded = !scope.equals(client.checkedScope())
                && (!client.peer().keyspaceIds().isEmpty()
                        || client.policy().isTenantOf(claim.user(), access.keyspace()));
        return isNeeded ? new CertificateCheck(access, scope) : null;
    }

    /**
     * Completes when a request of the call may go on.
     *
     * @param attempts runs {@link #verify} until it has a result. Only the first request uses it
     */
    CompletableFuture<?> passed(Supplier<CompletableFuture<?>> attempts) {
        if (result != null && result.isDone() && waiting.isEmpty()) {
            return result;
        }
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        waiting.add(turn);
        if (result == null) {
            result = attempts.get();
            var unused = result.whenComplete((done, failure) -> release(failure));
        }
        return turn;
    }

    private void release(@Nullable Throwable failure) {
        for (CompletableFuture<Boolean> turn = waiting.poll(); turn != null; turn = waiting.poll()) {
            if (failure == null) {
                turn.complete(true);
            } else {
                turn.completeExceptionally(failure);
            }
        }
    }

    /** Fails if the certificate is refused, and with UNAVAILABLE if it may be accepted soon. */
    CompletableFuture<Void> verify(KeyspaceReads reads) {
        return reads.describe().thenAccept(this::require);
    }

    private void require(KeyspaceRecord keyspace) {
        PeerIdentity peer = access.client().peer();
        if (!peer.keyspaceIds().isEmpty()) {
            if (acceptedIds(keyspace).noneMatch(peer.keyspaceIds()::contains)) {
                throw access.refusedCertificate("is bound to the id of another keyspace than " + scope.keyspace());
            }
        } else if (!scope.isDated()) {
            requireOpen(keyspace);
        } else if (peer.issuedMillis() > KeyspaceMirrors.ownedUntilMillis(keyspace)) {
            throw refusalOfLater(keyspace);
        }
        if (keyspace.getState() == KeyspaceRecord.State.OPEN) {
            access.client().noteChecked(scope);
        }
    }

    private void requireOpen(KeyspaceRecord keyspace) {
        if (keyspace.getState() == KeyspaceRecord.State.DELETED) {
            // A stream that passed now would reach the copy that a restore creates later.
            throw new RingKvException(
                    ErrorCode.KEYSPACE_NOT_FOUND, "The keyspace " + scope.keyspace() + " does not exist");
        } else if (!UnboundCertificates.open(scope.deleted().lives(), scope.confirmed(), keyspace)) {
            throw access.refusedUnbound();
        }
    }

    /** An admin may have left the certificates of a deleted keyspace to the present one. */
    private Stream<String> acceptedIds(KeyspaceRecord keyspace) {
        Stream<Long> handedOver = scope.deleted().lives().stream()
                .filter(DeletedKeyspace::getAccepted)
                .flatMap(life -> life.getIdsList().stream());
        Stream<Long> own = keyspace.getState() == KeyspaceRecord.State.DELETED
                ? Stream.empty()
                : KeyspaceLives.idsOf(keyspace).stream();
        return Stream.concat(own, handedOver).map(KeyspaceMessages::formatId);
    }

    private RuntimeException refusalOfLater(KeyspaceRecord keyspace) {
        if (!keyspace.hasMirror() && keyspace.getFencedWallMillis() == 0) {
            return access.refusedCertificate("may have been issued after the keyspace " + scope.keyspace()
                    + " was fenced, because that fence has no date; use the cluster that has taken over, or get one"
                    + " with ringkv tls issue --keyspace-id");
        } else if (!keyspace.hasMirror()) {
            return access.refusedCertificate("was issued after the keyspace " + scope.keyspace()
                    + " was fenced; use the cluster that has taken over");
        }
        String reason = "was issued after the mirror " + scope.keyspace() + " was last equal to its source";
        // A mirror that is followed passes that time with one of its next beats, so the call tries again.
        return KeyspaceMirrors.isFollowed(
                        keyspace.getMirror(), access.client().server().clock().millis())
                ? EtcdError.other(Status.UNAVAILABLE, "the certificate " + reason + "; try again")
                : access.refusedCertificate(reason + "; run ringkv keyspace mirror");
    }
}
