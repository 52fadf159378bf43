package io.ringkv.cli.shell;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.support.HostPort;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The client that all commands of a shell share. Thread-safe, because a cancelled command may still use it. */
public final class ShellConnection implements AutoCloseable {
    private final Function<ClientOptions, RingKvClient> connector;
    private final ClientOptions.Builder options;
    private final Duration timeout;
    private final Optional<TlsOptions> tls;
    private final Optional<Credentials> credentials;
    private volatile String endpoints;
    private volatile @Nullable RingKvClient client;
    private volatile @Nullable TransactionClient transaction;

    /**
     * Takes over a client, which this object then closes.
     *
     * @param options the options of that client, and of later ones apart from their endpoints
     * @param timeout the timeout of the shell's own requests
     */
    public ShellConnection(
            Function<ClientOptions, RingKvClient> connector,
            ClientOptions.Builder options,
            RingKvClient client,
            Duration timeout) {
        this.connector = connector;
        this.options = options;
        this.timeout = timeout;
        this.tls = options.build().tls();
        this.credentials = options.build().credentials();
        this.endpoints = endpointsOf(options.build());
        this.client = client;
    }

    static String endpointsOf(ClientOptions options) {
        return options.endpoints().stream().map(HostPort::toString).collect(Collectors.joining(","));
    }

    /** The endpoints of the current connection, or of the last one. */
    String endpoints() {
        return endpoints;
    }

    Optional<TlsOptions> tls() {
        return tls;
    }

    Optional<Credentials> credentials() {
        return credentials;
    }

    Duration timeout() {
        return timeout;
    }

    boolean isOpen() {
        return client != null;
    }

    RingKvClient client() {
        RingKvClient current = client;
        if (current == null) {
            throw RingKvException.builder(ErrorCode.CLIENT_CLOSED)
                    .sentence("The shell is not connected")
                    .advice("Type connect HOST PORT")
                    .build();
        }
        return current;
    }

    /** The open transaction, or null. */
    @Nullable
    TransactionClient transaction() {
        return transaction;
    }

    void begin() {
        transaction = new TransactionClient(client(), timeout);
    }

    /** Forgets the open transaction and returns it, or null if there is none. */
    @Nullable
    TransactionClient endTransaction() {
        TransactionClient ended = transaction;
        transaction = null;
        return ended;
    }

    /** Switches to other endpoints once one of them has answered. If none does, nothing changes. */
    synchronized void connect(String addresses) {
        ClientOptions wanted = options.endpoints(addresses).build();
        RingKvClient next = connector.apply(wanted);
        try {
            next.blocking().status(ReadOptions.defaults().withTimeout(timeout));
        } catch (RingKvException e) {
            next.close();
            throw e;
        }
        close();
        endpoints = endpointsOf(wanted);
        client = next;
    }

    @Override
    public synchronized void close() {
        RingKvClient current = client;
        client = null;
        if (current != null) {
            current.close();
        }
    }
}
