package io.ringkv.auth;

import com.google.protobuf.ByteString;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.auth.rules.Rights;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.wiring.MemberAccess;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.SignInStatus;
import io.ringkv.rpc.support.AuthHeaders;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HexFormat;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The other end of one call or connection. Its rights are looked up again whenever the rules have changed, so a revoked
 * right or credential ends on open streams too. Until then a check costs two volatile reads. Thread-safe.
 */
public final class Caller {
    static final Context.Key<Caller> KEY = Context.key("ringkv-caller");

    private static final long PENDING_RETRY_MILLIS = 100;
    private static final CompletableFuture<ByteString> NO_PROOF = CompletableFuture.completedFuture(ByteString.EMPTY);

    private final Enforcement access;
    private final @Nullable String authorization;
    private final Claim claim;
    private final String keyspace;
    private final boolean encrypted;
    private final String host;
    private final String address;
    private final @Nullable OnBehalfOf forwarded;
    private final int tag;
    private final int connectionsTag;

    private volatile @Nullable Checked checked;
    private volatile BooleanSupplier hasLeft = () -> false;
    private CompletableFuture<ByteString> proof = NO_PROOF;

    private record Checked(Policy policy, Rights rights) {}

    /** @param forwarded for whom the whole call is made; null if it is the caller's own */
    Caller(
            Enforcement access,
            @Nullable String authorization,
            PeerIdentity peer,
            @Nullable SocketAddress remote,
            @Nullable OnBehalfOf forwarded) {
        this(
                access,
                authorization,
                Claim.of(
                        authorization,
                        forwarded != null && forwarded.getUser().isEmpty()
                                ? new PeerIdentity(peer.encrypted(), false, null)
                                : peer),
                peer,
                remote,
                forwarded,
                "");
    }

    /** @param keyspace the keyspace that it uses on an etcd port; empty on other ports */
    Caller(
            Enforcement access,
            @Nullable String authorization,
            Claim claim,
            PeerIdentity peer,
            @Nullable SocketAddress remote,
            @Nullable OnBehalfOf forwarded,
            String keyspace) {
        this.keyspace = keyspace;
        this.access = access;
        this.authorization = authorization;
        this.claim = claim;
        this.encrypted = peer.encrypted();
        if (remote instanceof InetSocketAddress socket) {
            String name = socket.getHostString();
            // Whoever has one IPv6 address usually has all of its /64.
            this.host = socket.getAddress() instanceof Inet6Address ip
                    ? HexFormat.of().formatHex(ip.getAddress(), 0, Long.BYTES)
                    : name;
            this.address = (name.contains(":") ? "[" + name + "]" : name) + ":" + socket.getPort();
        } else {
            this.host = "";
            this.address = "";
        }
        this.forwarded = forwarded;
        this.tag = claim.user().isEmpty() ? 0 : AccessChanges.tag(claim.user());
        String home = KeyspaceNames.keyspaceOf(claim.user());
        this.connectionsTag = home.isEmpty() ? tag : AccessChanges.tag(KeyspaceNames.of(home, ""));
    }

    /** The caller of the gRPC call that this thread is starting or answering; null on a port without access control. */
    public static @Nullable Caller current() {
        return KEY.get();
    }

    /** Makes a stub send its calls for {@link #current}. The receiver checks them again, by its own rules. */
    public static ClientInterceptor forwardingCurrent() {
        Caller caller = current();
        if (caller == null) {
            return AuthHeaders.forwarding(OnBehalfOf.getDefaultInstance(), null);
        }
        OnBehalfOf self = caller.describe(caller.rights(null));
        return AuthHeaders.forwarding(self, self.getUser().isEmpty() ? caller.authorization : null);
    }

    /**
     * A view of a member's client whose requests have this caller's rights and address. Take a new one for each
     * request: that is cheap, and notices a changed password or a deleted token.
     *
     * @throws RingKvException as {@link #require}
     */
    public RingKvClient view(RingKvClient member) {
        return MemberAccess.of(member).onBehalfOf(vouched());
    }

    /** The same as {@link #view} for a member's channel. */
    public ClientInterceptor forwarding() {
        return AuthHeaders.forwarding(vouched(), null);
    }

    /**
     * Names the user even while authentication is disabled, so that its leases and idempotency keys stay its own when
     * that changes. The name must be proved, because the receiver may already enforce newer rules.
     */
    public OnBehalfOf vouched() {
        Rights rights = require(Requirement.USER, "a request to the gateway");
        return describe(rights.user().isEmpty() && !claim.user().isEmpty() ? proved() : rights);
    }

    private synchronized Rights proved() {
        return Objects.requireNonNullElse(
                access.policy.rightsOf(claim, proof.getNow(ByteString.EMPTY)), Rights.UNCHECKED);
    }

    /** Whether {@link #rights} is known to succeed without another check. */
    @SuppressWarnings("ReferenceEquality") // each version of the rules has one policy
    public boolean isAccepted() {
        Policy policy = access.trustedPolicy(keyspace);
        if (policy == null) {
            return false;
        }
        Checked last = checked;
        return (last != null && last.policy == policy)
                || (!access.checksRights(policy, keyspace) && !userExists())
                || !proved().user().isEmpty();
    }

    /** Says how to tell, on any thread, that the caller no longer waits for the check of its password. */
    void leavesWhen(BooleanSupplier condition) {
        hasLeft = condition;
    }

    private boolean hasLeft() {
        return hasLeft.getAsBoolean();
    }

    /** Whether this process is hashing the caller's password. It reads none of the caller's requests meanwhile. */
    public synchronized boolean isSigningIn() {
        return !proof.isDone();
    }

    /** Whether authentication is enabled and the caller has proved to be a user. */
    public boolean isSignedInUser() {
        return access.checksRights(access.policy, keyspace) && userExists() && isAccepted();
    }

    /** Whose share of a table this caller uses. All who have not signed in have one together; members need none. */
    public @Nullable Integer shareTag() {
        if (isSignedInUser()) {
            return tag;
        }
        return access.checksRights(access.policy, keyspace) && !isAccepted() ? Integer.valueOf(0) : null;
    }

    /** Whether the rules have the user that the caller claims to be. */
    public boolean userExists() {
        return access.policy.rightsOf(claim.user()) != null;
    }

    private OnBehalfOf describe(Rights rights) {
        return OnBehalfOf.newBuilder()
                .setUser(rights.user())
                .setAddress(origin(null))
                .build();
    }

    /** What the caller claims, whether or not that holds. */
    public Claim claim() {
        return claim;
    }

    /** The {@linkplain AccessChanges#tag tag} of the user that the caller claims to be. */
    public int tag() {
        return tag;
    }

    /**
     * Whose share of a port's connections it uses. A keyspace's users have one together, because its root can add any
     * number.
     */
    public int connectionsTag() {
        return connectionsTag;
    }

    /** For the cluster status. */
    public SignInStatus status() {
        Rights rights = rights(null);
        return SignInStatus.newBuilder()
                .setEnabled(!rights.user().isEmpty())
                .setUser(rights.user())
                .setAdmin(rights.meets(Requirement.ADMIN))
                .setEncrypted(encrypted)
                .addAllExposedKeyspaces(access.policy.exposed())
                .build();
    }

    /** Whether the caller has proved the password, token or certificate of a user, also while nobody needs one. */
    public boolean isProved() {
        return !proved().user().isEmpty();
    }

    public boolean isEncrypted() {
        return encrypted;
    }

    /**
     * The caller's rights, if they meet the requirement. A refusal is audited.
     *
     * @throws RingKvException PERMISSION_DENIED, or as {@link #rights}
     */
    public Rights require(Requirement requirement, String action) {
        try {
            Rights rights = rights(null);
            rights.require(requirement, action);
            return rights;
        } catch (RingKvException e) {
            auditRefusal(null, action, e);
            throw e;
        }
    }

    /**
     * The rights that apply to a request now.
     *
     * @param request for whom this one request is made; null if it does not say
     * @throws RingKvException UNAUTHENTICATED or PERMISSION_DENIED; or, for a while, SIGN_IN_PENDING,
     *     SIGN_IN_THROTTLED, OVERLOADED or STARTING
     */
    @SuppressWarnings("ReferenceEquality") // each version of the rules has one policy
    public Rights rights(@Nullable OnBehalfOf request) {
        Policy policy = access.trustedPolicy(keyspace);
        if (policy == null) {
            throw new RingKvException(
                    ErrorCode.STARTING, "This process waits for a manager to say whether authentication is enabled");
        }
        if (!access.checksRights(policy, keyspace)) {
            return Rights.UNCHECKED;
        }
        Checked last = checked;
        Rights own = last != null && last.policy == policy ? last.rights : signIn(policy);
        OnBehalfOf other = other(request);
        if (other == null) {
            return own;
        }
        own.require(Requirement.MEMBER, "acting as another user");
        Rights rights = policy.rightsOf(other.getUser());
        if (rights == null) {
            throw unauthenticated(other.getUser().isEmpty());
        }
        return rights;
    }

    /** Whose rights apply instead of the caller's. An unverified call carries the original caller's own credentials. */
    private @Nullable OnBehalfOf other(@Nullable OnBehalfOf request) {
        return request != null || forwarded == null || forwarded.getUser().isEmpty() ? request : forwarded;
    }

    /**
     * Starts checking the password if that is needed, and completes when {@link #rights} no longer has to wait.
     *
     * @param vouches whether this process will name the caller to others; see {@link #vouched}
     */
    synchronized CompletableFuture<ByteString> prepare(boolean vouches) {
        Policy policy = access.policy;
        if (claim.needsHash() && (access.checksRights(policy, keyspace) || (vouches && userExists()))) {
            try {
                proof = access.authenticator.prove(policy, claim, host, this::hasLeft);
            } catch (RingKvException e) {
                // The first request gets this refusal, or a better answer by then.
                return NO_PROOF;
            }
        }
        return proof;
    }

    private synchronized Rights signIn(Policy policy) {
        Rights rights = policy.rightsOf(claim, proof.getNow(ByteString.EMPTY));
        if (rights == null
                && access.isRequired
                && !policy.isEnabled()
                && !claim.user().isEmpty()
                && !userExists()) {
            // The user may be about to be added, to be restored, or to reach a process that is joining.
            throw RingKvException.builder(ErrorCode.STARTING)
                    .sentence("This process does not know the cluster's first admin yet, and serves only members")
                    .advice(
                            "That ends once the cluster is formed or restored; with another CA than RingKV's, only if"
                                    + " auth.first-admins is set. To bootstrap it, or to add the first admin yourself, pass --cluster-key or a member's certificate")
                    .build();
        }
        if (rights == null && claim.needsHash()) {
            proof = access.authenticator.prove(policy, claim, host, this::hasLeft);
            if (!proof.isDone()) {
                throw RingKvException.builder(ErrorCode.SIGN_IN_PENDING)
                        .retryAfterMillis(PENDING_RETRY_MILLIS)
                        .build();
            }
            rights = policy.rightsOf(claim, proof.join());
        }
        if (rights == null) {
            throw unauthenticated(claim.kind() == Claim.Kind.NONE);
        }
        checked = new Checked(policy, rights);
        return rights;
    }

    private static RingKvException unauthenticated(boolean isAnonymous) {
        return new RingKvException(
                ErrorCode.UNAUTHENTICATED,
                isAnonymous
                        ? "Authentication is enabled, and the request has no credentials"
                        : "The user does not exist, or its password, token or certificate is not accepted");
    }

    /** Writes a refusal by {@link #rights} or by a missing right to the audit log, unless it only asks to wait. */
    public void auditRefusal(@Nullable OnBehalfOf request, String action, RingKvException refusal) {
        ErrorCode code = refusal.code();
        if (code == ErrorCode.UNAUTHENTICATED
                || code == ErrorCode.PERMISSION_DENIED
                || code == ErrorCode.SIGN_IN_THROTTLED) {
            boolean isDenied = code == ErrorCode.PERMISSION_DENIED || claim.kind() == Claim.Kind.NONE || isMember();
            access.audit.refusal(event(
                    isDenied ? "denied" : "sign-in-failed", request, action, code.name(), shareOfRefusal(request)));
        }
    }

    /** Writes an administrative command to the audit log. */
    public void auditCommand(@Nullable OnBehalfOf request, String action, String result) {
        auditCommand(request, action, result, "");
    }

    /**
     * The same for a command that an etcd port sends for its clients. That of a member uses the keyspace's share.
     *
     * @param concerned that keyspace; empty if no client of an etcd port can cause the command
     */
    public void auditCommand(@Nullable OnBehalfOf request, String action, String result, String concerned) {
        boolean isForTenant =
                KeyspaceMessages.isName(concerned) && userOf(request).equals(Rights.MEMBER.user());
        access.audit.command(event(
                "command",
                request,
                action,
                result,
                isForTenant ? shareOf(concerned) + " by members" : tenant(request)));
    }

    /** Whose share of the audit log the caller uses. Anybody can name a keyspace, so strangers have one beside it. */
    private String tenant(@Nullable OnBehalfOf request) {
        // The users that are bound to a keyspace can also use the other ports.
        String home = keyspace.isEmpty() ? access.policy.keyspaceOfUser(userOf(request)) : keyspace;
        if (home.isEmpty()) {
            return "";
        }
        Rights rights = proved();
        if (rights.user().isEmpty()) {
            return shareOf(home) + " by strangers";
        }
        boolean isAdmin = (isMember() && other(request) != null)
                ? access.policy.user(userOf(request)).getRolesList().contains(Rights.ADMIN_ROLE)
                : rights.meets(Requirement.ADMIN);
        return isAdmin ? "" : shareOf(home);
    }

    /** A keyspace does not inherit what the former one of its name has spent. */
    private String shareOf(String home) {
        return home + " after " + access.policy.deleted(home).lastMillis();
    }

    /**
     * Anybody can cause a refusal, so none uses the admins' share. Each user of the cluster has one, and all others one
     * together.
     */
    private String shareOfRefusal(@Nullable OnBehalfOf request) {
        String user = userOf(request);
        // On an etcd port, a user of the cluster would share with the clients that deleted tenants have left running.
        boolean isOfCluster = proved().user().isEmpty()
                && access.policy.hasUser(user)
                && access.policy.keyspaceOfUser(user).isEmpty();
        String tenant = isOfCluster ? "" : tenant(request);
        return tenant.isEmpty() ? "(refusals) " + (access.policy.hasUser(user) ? user : "") : tenant;
    }

    /**
     * Writes the deletion of a range to the audit log, unless it had no keys.
     *
     * @param keys empty if their number is unknown
     * @param place the id of the deletion, or else its shard or keyspace, with the revision if that is known
     */
    public void auditDeletion(
            @Nullable OnBehalfOf request, Span range, OptionalLong keys, String place, String result) {
        access.audit.deletion(event("delete", request, place, result), range, keys);
    }

    /** See {@link OpenDeletions#step}. */
    public void auditDeletionStep(@Nullable OnBehalfOf request, long id, Span range, OptionalLong keys, String step) {
        access.openDeletions.step(event("delete", request, "", ""), id, range, keys, step);
    }

    /** See {@link OpenDeletions#end}. */
    public boolean auditDeletionEnd(@Nullable OnBehalfOf request, long id, long keys) {
        return access.openDeletions.end(userOf(request), id, keys);
    }

    /** The name of the user for whom a request is made; empty if it has no credentials. */
    public String userOf(@Nullable OnBehalfOf request) {
        OnBehalfOf other = other(request);
        return isMember() ? (other == null ? Rights.MEMBER.user() : other.getUser()) : claim.user();
    }

    private AuditLog.Event event(String event, @Nullable OnBehalfOf request, String action, String result) {
        return event(event, request, action, result, tenant(request));
    }

    private AuditLog.Event event(
            String event, @Nullable OnBehalfOf request, String action, String result, String tenant) {
        String user = userOf(request);
        if (event.equals("sign-in-failed") && claim.needsHash() && !userExists()) {
            // It may be a secret in the wrong field, or the secret part of a mistyped token.
            user = "(unknown)";
        }
        String origin = origin(request);
        return new AuditLog.Event(event, user, origin, origin.equals(address) ? "" : address, action, result, tenant);
    }

    /** The address of a request's sender. Only a member is believed about where a request came from. */
    public String origin(@Nullable OnBehalfOf request) {
        OnBehalfOf other = other(request);
        return other != null && !other.getAddress().isEmpty() && isMember() ? other.getAddress() : address;
    }

    private boolean isMember() {
        return claim.user().isEmpty() && access.policy.rightsOf(claim, ByteString.EMPTY) != null;
    }
}
