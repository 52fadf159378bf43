package io.ringkv.auth;

import io.ringkv.process.tls.PeerIdentity;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Authentication for the ports of the gateway. The gateway only finds out who is calling; the servers check each
 * request and write denials to their audit logs. Thread-safe.
 *
 * <pre>{@code
 * signIn.authenticate(header, PeerIdentity.of(session), remoteAddress, "HTTP")   // per connection, or per header
 *       .thenComposeAsync(caller -> caller.view(gateway.client()).get(key), loop);   // per request
 * }</pre>
 */
public interface SignIn {

    /**
     * Checks credentials off the event loops. Results are cached, and failures are rate-limited and audited. While
     * authentication is disabled this always succeeds; the caller is then checked as soon as it is enabled.
     *
     * @param authorization as in HTTP, or from {@link Credentials#authorization}; null to use the peer's certificate
     * @param action names the protocol or request in the audit log
     * @return completes on any thread; fails with UNAUTHENTICATED, SIGN_IN_THROTTLED, OVERLOADED or STARTING. Cancel it
     *     if the caller leaves, so that its password is not hashed
     */
    CompletableFuture<Caller> authenticate(
            @Nullable String authorization, PeerIdentity peer, @Nullable SocketAddress remote, String action);

    /** A caller that has sent no password or token. It is the user of its certificate, if it has one. */
    Caller withoutSecret(PeerIdentity peer, @Nullable SocketAddress remote);

    /** A caller without credentials, which is refused everything while authentication is enabled. */
    default Caller anonymous(@Nullable SocketAddress remote) {
        return withoutSecret(new PeerIdentity(false, false, null), remote);
    }

    /** The authorization with which this process is a member on plaintext ports; null before it has one. */
    @Nullable
    String memberAuthorization();

    /** Runs the listener, on any thread, whenever {@link #memberAuthorization} has changed. */
    void onNewMemberAuthorization(Runnable listener);
}
