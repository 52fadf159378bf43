package io.ringkv.gateway.kv;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.auth.Caller;
import io.ringkv.auth.SignIn;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.auth.rules.Rights;
import io.ringkv.auth.rules.UserShare;
import io.ringkv.client.Bytes;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.net.PortConnections;
import io.ringkv.process.tls.PeerIdentity;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The user of one connection: at first that of its client certificate, if any. The protocols reach the cluster only
 * through it. Used on the connection's event loop.
 *
 * <p>Invariant: the user changes only in a call that runs alone, so all steps of a request run as one user.
 */
public final class Login {
    /** An authorization that is refused and audited like any wrong one. */
    private static final String MALFORMED = "malformed";

    private final SignIn signIn;
    private final Function<Caller, RingKvClient> clients;
    private final BiFunction<EventExecutor, Bytes, WriteWindow> windows;
    private @Nullable Channel channel;
    private @Nullable Caller caller;
    private @Nullable String authorization;

    /** A login whose writes wait for no others. */
    public Login(SignIn signIn, Function<Caller, RingKvClient> clients) {
        this(signIn, clients, (loop, key) -> new WriteWindow(loop));
    }

    /**
     * @param clients returns a client whose requests have the rights of the caller
     * @param windows returns the window of an event loop for the shard of a key
     */
    public Login(
            SignIn signIn,
            Function<Caller, RingKvClient> clients,
            BiFunction<EventExecutor, Bytes, WriteWindow> windows) {
        this.signIn = signIn;
        this.clients = clients;
        this.windows = windows;
    }

    /** Names the connection, before its first request. */
    public void attach(Channel connection) {
        channel = connection;
    }

    private Channel channel() {
        return Objects.requireNonNull(channel);
    }

    WriteWindow windowFor(Bytes key) {
        return windows.apply(channel().eventLoop(), key);
    }

    boolean isConnected() {
        return channel().isOpen();
    }

    /** The event loop of the connection. */
    public Executor loop() {
        return channel().eventLoop();
    }

    /** Valid once a request has arrived, which follows the handshake. */
    private PeerIdentity peer() {
        SslHandler tls = channel().pipeline().get(SslHandler.class);
        return PeerIdentity.of(tls == null ? null : tls.engine().getSession());
    }

    /** The present caller. */
    public Caller caller() {
        if (caller == null) {
            caller = signIn.withoutSecret(peer(), channel().remoteAddress());
        }
        return caller;
    }

    /** A client for one operation of the present caller. */
    public RingKvClient client() {
        RingKvClient client = clients.apply(caller());
        countConnection(caller().rights(null));
        return client;
    }

    /** The same, with what tells whose commits the operation may share. */
    SharedCommits.Sender sender() {
        return new SharedCommits.Sender(
                client(), caller().vouched().getUser(), caller().rights(null), loop(), this::isConnected);
    }

    private void countConnection(Rights rights) {
        if (UserShare.appliesTo(rights)) {
            PortConnections.assign(channel(), caller());
        }
    }

    /**
     * The rights of the present caller.
     *
     * @param action for the audit log, so it must contain no text of the client
     * @throws RingKvException unless the caller is signed in or authentication is disabled
     */
    public Rights require(String action) {
        Rights rights = caller().require(Requirement.USER, action);
        countConnection(rights);
        return rights;
    }

    /**
     * Refuses in advance what the servers would refuse only after a part is done.
     *
     * @param needed describes what the test asks for
     * @throws RingKvException PERMISSION_DENIED, or as {@link #require(String)}
     */
    public void require(String action, Predicate<Rights> test, String needed) {
        Rights rights = require(action);
        if (!test.test(rights)) {
            RingKvException denied = rights.denied(needed, action);
            caller().auditRefusal(null, action + " without " + needed, denied);
            throw denied;
        }
    }

    /**
     * Changes the user, unless the credentials are refused. The future completes on the event loop.
     *
     * @param header as in HTTP; null for the client certificate
     */
    public CompletableFuture<Void> signIn(@Nullable String header, String action) {
        return signIn(header, action, false);
    }

    /** The same, but wrong credentials are refused even while authentication is disabled. */
    public CompletableFuture<Void> signInStrictly(String header, String action) {
        return signIn(header, action, true);
    }

    private CompletableFuture<Void> signIn(@Nullable String header, String action, boolean isStrict) {
        if (Objects.equals(header, authorization) && (isStrict ? caller().isProved() : caller().isAccepted())) {
            return CompletableFuture.allOf();
        }
        CompletableFuture<Caller> checked =
                signIn.authenticate(header, peer(), channel().remoteAddress(), action);
        if (!checked.isDone()) {
            ChannelFuture closed = channel().closeFuture();
            ChannelFutureListener cancel = done -> checked.cancel(false);
            var unusedAdded = closed.addListener(cancel);
            var unusedRemoved = checked.whenComplete((found, failure) -> closed.removeListener(cancel));
        }
        return (checked.isDone() ? checked : checked.whenCompleteAsync((found, failure) -> {}, loop()))
                .thenAccept(found -> {
                    if (isStrict && !found.isProved()) {
                        throw new RingKvException(ErrorCode.UNAUTHENTICATED, "The user or its secret is unknown");
                    }
                    caller = found;
                    authorization = header;
                    countConnection(found.rights(null));
                });
    }

    /** The authorization for a password. */
    public static String password(String user, String password) {
        return headerOf(() -> Credentials.password(user, password));
    }

    /** The authorization for a token. */
    public static String token(String token) {
        return headerOf(() -> Credentials.token(token));
    }

    private static String headerOf(Supplier<Credentials> credentials) {
        try {
            return credentials.get().authorization();
        } catch (RingKvException invalid) {
            return MALFORMED;
        }
    }
}
