package io.ringkv.etcd.call;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.SignedToken;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.etcd.call.Method.Trait;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.PortConnections;
import io.ringkv.memory.PortMemory;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.AccessRules;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One connection of an etcd port. It finds the user and the keyspace of each call. Confined to the port's event loop. */
public final class EtcdConnection {
    private static final String BEARER = "Bearer ";

    /** What the connections of all etcd ports of a server share. */
    public record Server(
            AccessControl access,
            InstantSource clock,
            PortMemory memory,
            Function<String, RemoteKeyspace> keyspaces,
            BiConsumer<Method, Status> outcomes,
            KeyspaceMetrics.Registry metrics) {}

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
    private @Nullable PeerIdentity peer;

    public EtcdConnection(Server server, Port port, Channel channel) {
        this.server = server;
        this.port = port;
        this.channel = channel;
    }

    public Port port() {
        return port;
    }

    public Executor loop() {
        return channel.eventLoop();
    }

    public AccessRules rules() {
        return server.access.rules();
    }

    /** Returns the identity in the client certificate. Call it only after a request has arrived, when the TLS handshake is over. */
    public PeerIdentity peer() {
        if (peer == null) {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            peer = PeerIdentity.of(tls == null ? null : tls.engine().getSession());
        }
        return peer;
    }

    /**
     * Starts a call, or throws if the caller may not use the keyspace.
     *
     * @param token empty for the user of the client certificate
     */
    public EtcdCall start(Method method, String token, boolean needsLeader, EtcdCall.Transport transport) {
        try {
            Caller found = callerOf(
                    token.startsWith(BEARER) ? token.substring(BEARER.length()) : token,
                    method.trait() == Trait.IGNORES_EXPIRY ? Instant.EPOCH : server.clock.instant());
            String own = server.access.policy().user(found.claim().user()).getKeyspace();
            KeyspaceAccess access = new KeyspaceAccess(
                    this,
                    found,
                    port.isShared && !own.isEmpty() ? own : port.keyspace,
                    method.path(),
                    !token.isEmpty());
            if (method.trait() != Trait.PUBLIC && (method.trait() != Trait.REFUSES_IN_REPLY || token.isEmpty())) {
                access.requireAny();
            }
            if (found.isSignedInUser()) {
                PortConnections.assign(channel, found);
            }
            return new EtcdCall(
                    method,
                    transport,
                    access,
                    server.keyspaces.apply(access.keyspace()),
                    needsLeader,
                    server.memory,
                    server.metrics
                            .of(access.keyspace())
                            .begin(method)
                            .andThen(status -> server.outcomes.accept(method, status)));
        } catch (RingKvException | StatusRuntimeException refusal) {
            Status status = method.statusOf(refusal, needsLeader);
            server.outcomes.accept(method, status);
            server.metrics.of(port.keyspace).begin(method).accept(status);
            throw status.asRuntimeException();
        }
    }

    private Caller callerOf(String token, Instant now) {
        Claim claim = token.isEmpty() ? Claim.of(null, peer()) : SignedToken.claim(token, now);
        if (!token.isEmpty() && claim.kind() == Claim.Kind.MALFORMED) {
            claim = Claim.of(BEARER + token, peer());
        }
        if (caller == null || !caller.claim().equals(claim)) {
            caller = server.access.claiming(claim, peer(), channel.remoteAddress());
        }
        return caller;
    }

    /** Exchanges a password for a token. One of the user's own tokens may stand for the password, and is returned as it is. */
    public CompletableFuture<String> authenticate(String name, String password, String action) {
        boolean isToken = Claim.of(BEARER + password, peer()).user().equals(name) && !name.isEmpty();
        // Read first: if the password changes during the check, the token must be bound to the old one.
        Policy policy = server.access.policy();
        return server.access
                .authenticate(
                        isToken ? Login.token(password) : Login.password(name, password),
                        peer(),
                        channel.remoteAddress(),
                        action)
                .handleAsync(
                        (found, failure) -> {
                            if (failure != null) {
                                EtcdError.WRONG_PASSWORD.throwIf(Futures.hasCode(failure, ErrorCode.UNAUTHENTICATED));
                                throw Failures.of(failure);
                            }
                            if (!found.userExists() || !found.isAccepted()) {
                                // Clients go on without a token after AUTH_DISABLED, and would then miss their own
                                // keyspace.
                                throw (policy.user(name).getKeyspace().isEmpty()
                                                ? EtcdError.AUTH_DISABLED
                                                : EtcdError.WRONG_PASSWORD)
                                        .exception();
                            }
                            return isToken
                                    ? password
                                    : SignedToken.issue(policy.user(name), policy.rules(), server.clock.instant());
                        },
                        channel.eventLoop());
    }
}
