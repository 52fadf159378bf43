package io.ringkv.etcd.call;

import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.ringkv.admission.Admission;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.SignedToken;
import io.ringkv.client.ClusterAdmin;
import io.ringkv.common.Feature;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.etcd.keyspace.AdmissionQueue.Ticket;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.fairness.Work;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.PortConnections;
import io.ringkv.memory.PortMemory;
import io.ringkv.process.rpc.LimitedServerChannel;
import io.ringkv.process.tls.PeerIdentity;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One connection of an etcd port. It finds the user and the keyspace of each call. Confined to the port's event loop.
 */
public final class EtcdConnection {
    private static final String BEARER = "Bearer ";

    /** Whose share the connections without a user have together. No keyspace can have this name. */
    private static final String ANONYMOUS = "(anonymous)";

    /** More than any probe or sign-in needs. */
    private static final int FREE_CALLS_PER_SECOND = 64;

    /** What the connections of all etcd ports of a server share. */
    public record Server(
            AccessControl access,
            PasswordHashes passwords,
            TokensInUse tokens,
            InstantSource clock,
            PortMemory memory,
            Admission admission,
            Function<String, RemoteKeyspace> keyspaces,
            Supplier<ClusterAdmin> managers,
            BiConsumer<Method, Status> outcomes,
            KeyspaceMetrics.Registry metrics,
            BooleanSupplier isServing,
            IntSupplier activeLevel,
            boolean hasClusterKey) {}

    /**
     * One port.
     *
     * @param isShared whether it is {@code etcd.port}, where a user's own keyspace takes the place of the port's
     */
    public record Port(String keyspace, boolean isShared) {
        /** Returns the port's name, which is the same on all servers that have it. */
        public String name() {
            return isShared ? "etcd" : "etcd-" + keyspace;
        }
    }

    private final Server server;
    private final Port port;
    private final Channel channel;
    private @Nullable Caller caller;
    private String callerKeyspace = "";
    private String namedUser = "";
    private SignedToken.Parsed lastToken = SignedToken.parse("");
    private @Nullable PeerIdentity peer;
    private @Nullable CertificateScope checkedScope;
    private long freeSecond;
    private long freeCalls;

    public EtcdConnection(Server server, Port port, Channel channel) {
        this.server = server;
        this.port = port;
        this.channel = channel;
    }

    /** A connection of the server to itself, which has the rights of a member. */
    public static EtcdConnection withinProcess(Server server, Port port, Channel channel) {
        EtcdConnection connection = new EtcdConnection(server, port, channel);
        connection.peer = PeerIdentity.THIS_PROCESS;
        return connection;
    }

    public Port port() {
        return port;
    }

    public Server server() {
        return server;
    }

    public Executor loop() {
        return channel.eventLoop();
    }

    public Policy policy() {
        return server.access.policy();
    }

    /** Whether a certificate without a keyspace id is judged by its date, as the servers of release 0.7 judge it. */
    boolean datesCertificates() {
        return !Feature.CONFIRMED_KEYSPACES.isActive(server.activeLevel.getAsInt());
    }

    /**
     * Returns the identity in the client certificate. Call it only after a request has arrived, when the TLS handshake
     * is over.
     */
    public PeerIdentity peer() {
        if (peer == null) {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            peer = PeerIdentity.of(tls == null ? null : tls.engine().getSession());
        }
        return peer;
    }

    /** For what the client certificate has passed its check; null if it has not. */
    @Nullable
    CertificateScope checkedScope() {
        return checkedScope;
    }

    void noteChecked(CertificateScope scope) {
        checkedScope = scope;
    }

    /** Counts a call that the transport has refused before its start. */
    public void countRefusal(Method method, Status status) {
        server.outcomes.accept(method, status);
        server.metrics.of(port.keyspace).begin(method).accept(status);
    }

    /**
     * Counts a call that would pass no keyspace's queue: a health check, or one without a user. Returns null for the
     * first few of each second, and otherwise the turn for which it must wait.
     */
    @Nullable
    Ticket enterIfFlooding(int bytes) {
        if (isFree(bytes)) {
            return null;
        }
        return server.keyspaces
                .apply(owner())
                .queue()
                .enter(new Work(owner(), Work.Kind.DEFERRABLE, bytes), RemoteKeyspace.TIMEOUT);
    }

    /** Like {@link #refuseInTurn}, for a call that is refused at its start. A null timeout means that it has none. */
    public Runnable refuseAtStart(@Nullable Duration timeout, Runnable answer) {
        return refuseInTurn(owner(), 0, timeout == null ? RemoteKeyspace.TIMEOUT : timeout, answer);
    }

    /** The same for a call that the connection's backlog has no room for. The keyspace of the earlier calls pays. */
    public Runnable refuseForBacklog(Duration timeout, Runnable answer) {
        return refuseInTurn(callerKeyspace.isEmpty() ? ANONYMOUS : callerKeyspace, 0, timeout, answer);
    }

    /**
     * Answers a refused call: at once for the first few of each second, and otherwise in its turn. A client that
     * repeats such calls would otherwise take the port's thread.
     *
     * @return ends the wait when the client has left; the answer then runs at once
     */
    Runnable refuseInTurn(String keyspace, int bytes, Duration timeout, Runnable answer) {
        if (isFree(bytes)) {
            answer.run();
            return () -> {};
        }
        Ticket ticket = server.keyspaces.apply(keyspace).queue().enterRefusal(bytes, timeout);
        var unused = ticket.turn().whenComplete((turn, failure) -> {
            ticket.finish();
            answer.run();
        });
        return ticket::cancel;
    }

    /** Counts a call towards those that need no turn. A large one counts as several. */
    private boolean isFree(int bytes) {
        long second = TimeUnit.NANOSECONDS.toSeconds(server.admission.clock().nanos());
        freeCalls = (second == freeSecond ? freeCalls : 0) + 1 + bytes / Work.REQUEST;
        freeSecond = second;
        return freeCalls <= FREE_CALLS_PER_SECOND;
    }

    /** Whose share the calls use that have no keyspace themselves. */
    String owner() {
        return caller != null && caller.isSignedInUser() ? callerKeyspace : ANONYMOUS;
    }

    boolean isBeyondLimit() {
        return LimitedServerChannel.isExcess(channel);
    }

    /** Counts this connection towards a user's share of the port. */
    void assignTo(Caller user) {
        PortConnections.assign(channel, user);
    }

    /** The keyspace of the last result of {@link #callerOf}. */
    String callerKeyspace() {
        return callerKeyspace;
    }

    /** The keyspace in the user's name of the last {@link #callerOf}, also if its token has expired; empty for none. */
    String namedKeyspace() {
        return KeyspaceNames.keyspaceOf(namedUser);
    }

    public Caller callerOf(String header, Instant now) {
        String token = header.startsWith(BEARER) ? header.substring(BEARER.length()) : header;
        Claim claim = token.isEmpty() ? claimOfCertificate() : server.tokens.claimOf(parsed(token), now);
        if (!token.isEmpty() && claim.kind() == Claim.Kind.MALFORMED) {
            claim = Claim.of(BEARER + token, peer());
        }
        namedUser = token.isEmpty() ? claim.user() : parsed(token).claim().user();
        String keyspace = keyspaceOf(claim.user());
        if (caller == null || !caller.claim().equals(claim) || !callerKeyspace.equals(keyspace)) {
            caller = server.access.claiming(claim, peer(), channel.remoteAddress(), keyspace);
            callerKeyspace = keyspace;
        }
        return caller;
    }

    /** A client sends the same token with each call, so it is parsed once. */
    private SignedToken.Parsed parsed(String token) {
        if (!token.equals(lastToken.claim().secret())) {
            lastToken = SignedToken.parse(token);
        }
        return lastToken;
    }

    /** Extends a token whose signature is right. */
    void noteUse(String token) {
        server.tokens.noteUse(parsed(token), server.clock.instant());
    }

    private String keyspaceOf(String user) {
        String own = server.access.policy().user(user).getKeyspace();
        return port.isShared && !own.isEmpty() ? own : port.keyspace;
    }

    /**
     * The common name is the whole name of a user, or else the name that a user has within the keyspace of
     * {@code etcd.port}. If other keyspaces took short names too, a certificate for root would be that of every tenant.
     */
    private Claim claimOfCertificate() {
        String name = peer().commonName();
        if (name != null && !peer().member()) {
            // The root of the port's keyspace must not catch a deleted tenant's clients by adding a user of their name.
            boolean mayBeShort = port.isShared
                    && policy().deleted(KeyspaceNames.keyspaceOf(name)).lives().isEmpty();
            for (String user : mayBeShort ? List.of(name, KeyspaceNames.of(port.keyspace, name)) : List.of(name)) {
                // A certificate for one keyspace never signs in as a user of the whole cluster.
                if (policy().user(user).getCertificate()
                        && (peer().keyspaceIds().isEmpty()
                                || !policy().keyspaceOfUser(user).isEmpty())) {
                    return Claim.onEtcdPort(Claim.Kind.CERTIFICATE, user, "");
                }
            }
            if (KeyspaceNames.isName(name)) {
                return Claim.onEtcdPort(Claim.Kind.CERTIFICATE, name, "");
            }
        }
        return Claim.of(null, peer());
    }

    /**
     * Exchanges a password for a token. The name is that of a user within the port's keyspace, or a whole name. Both
     * are tried, so that the root of that keyspace cannot lock out a user of the cluster by adding one of the same
     * name.
     *
     * @param ended completes if the caller stops waiting
     */
    public CompletableFuture<String> authenticate(
            String name, String password, String action, CompletableFuture<?> ended) {
        Policy policy = server.access.policy();
        String local = KeyspaceNames.of(port.keyspace, name);
        if (!policy.hasUser(local) || !server.access.checksRightsIn(port.keyspace)) {
            return signIn(name, password, action, ended);
        }
        return signIn(local, password, action, ended)
                .exceptionallyCompose(failure -> policy.hasUser(name) && !ended.isDone()
                        ? signIn(name, password, action, ended)
                        : CompletableFuture.failedFuture(failure));
    }

    /** One of the user's own tokens may stand for the password, and is returned as it is. */
    private CompletableFuture<String> signIn(String name, String password, String action, CompletableFuture<?> ended) {
        Claim token = Claim.of(BEARER + password, peer());
        boolean isToken = token.user().equals(name) && !name.isEmpty();
        Claim claim = isToken ? token : Claim.onEtcdPort(Claim.Kind.PASSWORD, name, password);
        // Read first: if the password changes during the check, the token must be bound to the old one.
        Policy policy = server.access.policy();
        CompletableFuture<Caller> checked = server.access.authenticate(
                server.access.claiming(claim, peer(), channel.remoteAddress(), keyspaceOf(name)), action);
        var unused = ended.thenRun(() -> checked.cancel(false));
        return checked.handleAsync(
                (found, failure) -> {
                    if (checked.isCancelled()) {
                        throw Status.CANCELLED.asRuntimeException();
                    }
                    if (failure != null) {
                        EtcdError.WRONG_PASSWORD.throwIf(Futures.hasCode(failure, ErrorCode.UNAUTHENTICATED));
                        throw Failures.of(failure);
                    }
                    if (!found.userExists() || !found.isAccepted()) {
                        // Clients go on without a token after AUTH_DISABLED, and would then miss their own
                        // keyspace.
                        boolean namesKeyspace = !policy.user(name).getKeyspace().isEmpty()
                                || !KeyspaceNames.keyspaceOf(name).isEmpty();
                        throw (namesKeyspace ? EtcdError.WRONG_PASSWORD : EtcdError.AUTH_DISABLED).exception();
                    }
                    if (isToken) {
                        return password;
                    }
                    server.passwords.signedIn(
                            keyspaceOf(name), policy.user(name).getPassword(), password);
                    return SignedToken.issue(policy.user(name), policy.tokenSecret(name), server.clock.instant());
                },
                channel.eventLoop());
    }
}
