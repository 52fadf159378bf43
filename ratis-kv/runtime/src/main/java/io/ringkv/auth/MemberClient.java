package io.ringkv.auth;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.wiring.MemberAccess;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.build.BuildVersion;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client of a process' own cluster, with all rights of a member. It connects when it is first needed, and follows
 * changes of the member credentials. Its users must bound their requests. Thread-safe.
 */
public final class MemberClient implements AutoCloseable {

    private final Supplier<ClientOptions> options;
    private volatile @Nullable RingKvClient client;
    private boolean closed;

    /**
     * Opens no connection yet.
     *
     * @param name what the client is for, as servers log it
     * @param address the client address of this process
     * @param loop completes the client's futures; it must add no credentials, and the caller closes it after this
     *     client
     */
    public MemberClient(String name, HostPort address, EventLoops loop, long openBytesMax, SignIn signIn) {
        this.options = () -> ClientOptions.builder()
                .endpoints(List.of(address))
                .eventLoops(loop.withInterceptor(AuthHeaders.authorizing(signIn::memberAuthorization)))
                .openRequestsMax(Integer.MAX_VALUE / 2)
                .openBytesMax(openBytesMax)
                .software("ringkv-" + name + " " + BuildVersion.withCommit())
                .build();
        signIn.onNewMemberAuthorization(() -> {
            RingKvClient existing = client;
            if (existing != null) {
                MemberAccess.of(existing).reconnect();
            }
        });
    }

    /**
     * Returns the client.
     *
     * @throws RingKvException SHUTTING_DOWN
     */
    public RingKvClient get() {
        RingKvClient existing = client;
        return existing == null ? connect() : existing;
    }

    private synchronized RingKvClient connect() {
        if (closed) {
            throw new RingKvException(ErrorCode.SHUTTING_DOWN, "This process is stopping");
        }
        RingKvClient existing = client;
        if (existing == null) {
            existing = RingKvClient.connect(options.get());
            client = existing;
        }
        return existing;
    }

    @Override
    public void close() {
        RingKvClient existing;
        synchronized (this) {
            closed = true;
            existing = client;
        }
        if (existing != null) {
            existing.close();
        }
    }
}
