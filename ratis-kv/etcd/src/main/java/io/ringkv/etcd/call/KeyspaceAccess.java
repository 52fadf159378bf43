package io.ringkv.etcd.call;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.memory.FairPool;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.support.UnboundCertificates;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * Checks the rights of a call's user in its keyspace, by the rules that are in force at each check, and audits
 * refusals. The shard sees only the server's own client, so these are the only checks.
 */
public final class KeyspaceAccess {
    private final EtcdConnection client;
    private final Caller caller;
    private final String keyspace;
    private final String action;
    private final boolean hasToken;
    private final String namedKeyspace;
    private final long deletedMillis;

    /** Whether the call has seen a confirmation of the keyspace, on which its admission may rest. */
    private boolean wasConfirmed;

    /**
     * @param action names the method in the audit log
     * @param namedKeyspace the keyspace in the name of the caller's user; empty if that has none
     * @param deletedMillis the latest deletion of the keyspace's name when the call began
     */
    public KeyspaceAccess(
            EtcdConnection client,
            Caller caller,
            String keyspace,
            String action,
            boolean hasToken,
            String namedKeyspace,
            long deletedMillis) {
        this.client = client;
        this.caller = caller;
        this.keyspace = keyspace;
        this.action = action;
        this.hasToken = hasToken;
        this.namedKeyspace = namedKeyspace;
        this.deletedMillis = deletedMillis;
    }

    public EtcdConnection client() {
        return client;
    }

    public Caller caller() {
        return caller;
    }

    public String keyspace() {
        return keyspace;
    }

    public String action() {
        return action;
    }

    public long deletedMillis() {
        return deletedMillis;
    }

    /** For the caller that the connection has just found. */
    static KeyspaceAccess of(EtcdConnection client, Caller caller, String action, boolean hasToken) {
        String keyspace = client.callerKeyspace();
        return new KeyspaceAccess(
                client,
                caller,
                keyspace,
                action,
                hasToken,
                client.namedKeyspace(),
                client.policy().deleted(keyspace).lastMillis());
    }

    /** Returns the user's rights in the keyspace, or throws if it has none. */
    public Rights requireAny() {
        Rights rights;
        try {
            rights = caller.require(Requirement.USER, action).inKeyspace(keyspace);
        } catch (RingKvException e) {
            boolean isUnknown = e.code() == ErrorCode.UNAUTHENTICATED;
            EtcdError.NO_USER.throwIf(isUnknown && caller.claim().kind() == Claim.Kind.NONE);
            EtcdError.PERMISSION_DENIED.throwIf(isUnknown && caller.claim().kind() == Claim.Kind.CERTIFICATE);
            throw e;
        }
        // Even while authentication is disabled, an expired token or that of a deleted tenant must not lead into
        // another keyspace.
        EtcdError.INVALID_TOKEN.throwIf(
                hasToken && !caller.userExists() && (client.policy().hasUsers() || namesOtherKeyspace()));
        if (caller.claim().kind() == Claim.Kind.CERTIFICATE) {
            requireOwnCertificate();
        }
        if (isDeleted()) {
            throw deletion();
        }
        if (rights == null) {
            throw denied("a right");
        }
        return rights;
    }

    private boolean namesOtherKeyspace() {
        return !namedKeyspace.isEmpty() && !namedKeyspace.equals(keyspace);
    }

    /** Also applies while the keyspace checks no rights. */
    private void requireOwnCertificate() {
        if (namesOtherKeyspace() && !caller.userExists()) {
            throw refusedCertificate(
                    "names a user of the keyspace " + namedKeyspace + ", and that user or keyspace does not exist");
        }
        // CertificateCheck compares the id of a certificate that has one.
        if (!client.peer().keyspaceIds().isEmpty()) {
            return;
        }
        if (client.datesCertificates()) {
            requireDateOfOwner();
        } else if (client.policy().isTenantOf(caller.claim().user(), keyspace)) {
            // CertificateCheck admits a call once. This ends it when the rules no longer would.
            boolean isConfirmed = client.policy().confirmed(keyspace).getId() != 0;
            if ((wasConfirmed && !isConfirmed)
                    || !UnboundCertificates.hasOneOwnerHere(
                            client.policy().deleted(keyspace).lives())) {
                throw refusedUnbound();
            }
            wasConfirmed = isConfirmed;
        }
    }

    StatusRuntimeException refusedUnbound() {
        return refusedCertificate("has no keyspace id, and the name " + keyspace + " may have had another owner; "
                + UnboundCertificates.remedy(keyspace));
    }

    private void requireDateOfOwner() {
        if (client.policy()
                .isOfDeletedKeyspace(caller.claim().user(), client.peer().issuedMillis(), keyspace)) {
            throw refusedCertificate(
                    client.policy()
                                    .deleted(keyspace)
                                    .isCopyOfEarlier(client.peer().issuedMillis())
                            ? "was issued after the source of the keyspace " + keyspace
                                    + " was deleted; get one with ringkv tls issue --keyspace-id, or see ringkv keyspace accept-certificates"
                            : "was issued before the former keyspace " + keyspace
                                    + " was deleted; get a new one, or see ringkv keyspace accept-certificates");
        }
    }

    StatusRuntimeException refusedCertificate(String reason) {
        String text = "the certificate " + reason;
        caller.auditRefusal(null, action + ": " + text, new RingKvException(ErrorCode.UNAUTHENTICATED, text));
        return EtcdError.other(Status.PERMISSION_DENIED, text);
    }

    /** Whether the keyspace in which the call began has been deleted. Another one may have its name by now. */
    boolean isDeleted() {
        return client.policy().deleted(keyspace).lastMillis() != deletedMillis;
    }

    RingKvException deletion() {
        return new RingKvException(
                ErrorCode.KEYSPACE_NOT_FOUND, "The keyspace " + keyspace + " was deleted during the call");
    }

    /**
     * Whose share of the port's memory the call uses. A keyspace's own users have one together, because its root can
     * add any number. Without users, each keyspace has one.
     */
    Object memoryOwner() {
        Integer user = caller.shareTag();
        String home = caller.isSignedInUser()
                ? KeyspaceNames.keyspaceOf(caller.claim().user())
                : "";
        return user == null ? keyspace : home.isEmpty() ? user : new FairPool.Member(home, user);
    }

    public void requireRead(KeySpan span) {
        Rights rights = requireAny();
        if (!rights.meets(Requirement.ADMIN)
                && !rights.mayReadRange(span.getStart().toByteArray(), endOf(span))) {
            throw denied("the right to read " + describe(span));
        }
    }

    public void requireWrite(KeySpan span) {
        if (!mayWrite(span)) {
            throw denied("the right to write " + describe(span));
        }
    }

    public boolean mayWrite(KeySpan span) {
        Rights rights = requireAny();
        return rights.meets(Requirement.ADMIN)
                || rights.mayWriteRange(span.getStart().toByteArray(), endOf(span));
    }

    /** Whether the caller manages the keyspace, as an admin or in its role root. */
    public boolean isRoot() {
        return requireAny().meets(Requirement.ADMIN) || hasRole(KeyspaceNames.ROOT);
    }

    /** Whether the caller has proved to be an admin of the cluster. Nobody has while the keyspace checks no rights. */
    public boolean isSignedInAdmin() {
        return caller.isSignedInUser() && requireAny().meets(Requirement.ADMIN);
    }

    /** Whether the user that the caller claims to be has this role of the keyspace. */
    public boolean hasRole(String role) {
        return client.server()
                .access()
                .policy()
                .user(caller.claim().user())
                .getRolesList()
                .contains(KeyspaceNames.of(keyspace, role));
    }

    public void requireRoot() {
        if (!isRoot()) {
            throw denied("the role root");
        }
    }

    private static byte[] endOf(KeySpan span) {
        return Objects.requireNonNullElse(KeyspaceMessages.endOf(span), new byte[0]);
    }

    private static String describe(KeySpan span) {
        return (span.getEnd().isEmpty() ? "" : "a range from ")
                + Bytes.wrap(span.getStart().toByteArray());
    }

    /** Audits a command that the shard will see as the server's own. */
    public void audit(String command) {
        if (caller.isSignedInUser()) {
            caller.auditCommand(null, command, "ALLOWED");
        }
    }

    /** Audits a deletion, unless it names a single key. */
    public void auditDeletion(KeySpan span, OptionalLong keys, String place) {
        if (!span.getEnd().isEmpty()) {
            caller.auditDeletion(
                    null,
                    new Span(span.getStart(), ByteString.copyFrom(endOf(span))),
                    keys,
                    "in keyspace " + keyspace + " " + place,
                    "OK");
        }
    }

    /** Audits a refusal, and returns its error. */
    public RingKvException denied(String needed) {
        RingKvException denied = caller.rights(null).denied(needed, action);
        caller.auditRefusal(null, action + " without " + needed + " in keyspace " + keyspace, denied);
        return denied;
    }
}
