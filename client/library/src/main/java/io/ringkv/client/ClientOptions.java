package io.ringkv.client;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The configuration of a client. Immutable; create it with {@link #builder}.
 *
 * @param endpoints addresses of servers or managers. They are tried in turn, starting from a random one; one reachable
 *     endpoint is enough
 * @param openRequestsMax maximum number of outstanding requests, 1 or more; default 16384. Further requests fail
 *     immediately with CLIENT_QUEUE_FULL. A low value limits throughput to that many requests per round trip; a high
 *     value only costs memory
 * @param openBytesMax maximum total size of outstanding requests; default 64 MiB
 * @param oneShot for a process that sends a few requests and exits: its sessions expire early instead of being closed,
 *     which saves a round trip and a log entry per shard
 * @param software the client's name and version, shown in server logs
 * @param meterRegistry the registry for the client's metrics, whose names start with {@code ringkv_client_}; by default
 *     they are not exported
 * @param eventLoops the event loops to run on, which the caller closes after the client; if empty, the client starts
 *     its own
 * @param tls the files for TLS; if empty, the client sends plaintext
 * @param credentials what the client signs in with; if empty, it is anonymous or uses its certificate
 * @param cache the cache for gets; if empty, there is none
 */
public record ClientOptions(
        List<HostPort> endpoints,
        int openRequestsMax,
        long openBytesMax,
        boolean oneShot,
        String software,
        MeterRegistry meterRegistry,
        Optional<EventLoops> eventLoops,
        Optional<TlsOptions> tls,
        Optional<Credentials> credentials,
        Optional<CacheOptions> cache) {

    /** The addresses of the first three servers of a local cluster. */
    public static final String DEFAULT_ENDPOINTS = "localhost:7400,localhost:7410,localhost:7420";

    private static final int DEFAULT_OPEN_REQUESTS = 16_384;
    private static final long DEFAULT_OPEN_BYTES = 64L << 20;

    /** @throws RingKvException INVALID_ARGUMENT if there is no endpoint or too many, or a limit is too small */
    public ClientOptions {
        endpoints = List.copyOf(endpoints);
        Objects.requireNonNull(software, "software");
        Objects.requireNonNull(meterRegistry, "meterRegistry");
        Objects.requireNonNull(eventLoops, "eventLoops");
        Objects.requireNonNull(tls, "tls");
        Objects.requireNonNull(credentials, "credentials");
        Objects.requireNonNull(cache, "cache");
        if (endpoints.isEmpty() || endpoints.size() > Limits.MAX_ENDPOINTS) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The list of endpoints has " + endpoints.size() + " addresses; it must have 1 to "
                            + Limits.MAX_ENDPOINTS);
        }
        if (openRequestsMax < 1) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The limit of open requests is " + openRequestsMax + "; the minimum is 1");
        }
        if (openBytesMax < Limits.MAX_OPERATION_BYTES) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The byte limit of open requests is " + openBytesMax
                            + "; the minimum is the size of the largest operation, " + Limits.MAX_OPERATION_BYTES);
        }
    }

    /** Returns a builder with the default settings. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the default options with the given comma-separated endpoints. */
    public static ClientOptions of(String endpoints) {
        return builder().endpoints(endpoints).build();
    }

    /** Builds client options. Not thread-safe. */
    public static final class Builder {

        private List<HostPort> endpoints = HostPort.parseList(DEFAULT_ENDPOINTS);
        private int openRequestsMax = DEFAULT_OPEN_REQUESTS;
        private long openBytesMax = DEFAULT_OPEN_BYTES;
        private boolean oneShot;
        private String software = "ringkv-java";
        private MeterRegistry meterRegistry = new SimpleMeterRegistry();
        private Optional<EventLoops> eventLoops = Optional.empty();
        private Optional<TlsOptions> tls = Optional.empty();
        private Optional<Credentials> credentials = Optional.empty();
        private Optional<CacheOptions> cache = Optional.empty();

        private Builder() {}

        /**
         * Sets the addresses of servers or managers, separated by commas.
         *
         * @throws RingKvException ADDRESS_INVALID
         */
        public Builder endpoints(String list) {
            return endpoints(HostPort.parseList(list));
        }

        /** Sets the addresses of servers or managers. */
        public Builder endpoints(List<HostPort> addresses) {
            this.endpoints = List.copyOf(addresses);
            return this;
        }

        /** Sets the maximum number of outstanding requests. */
        public Builder openRequestsMax(int requests) {
            this.openRequestsMax = requests;
            return this;
        }

        /** Sets the maximum total size of outstanding requests, in bytes. */
        public Builder openBytesMax(long bytes) {
            this.openBytesMax = bytes;
            return this;
        }

        /** Lets sessions expire early instead of closing them; for a process that sends a few requests and exits. */
        public Builder oneShot(boolean value) {
            this.oneShot = value;
            return this;
        }

        /** Sets the name and version shown in server logs. */
        public Builder software(String nameAndVersion) {
            this.software = nameAndVersion;
            return this;
        }

        /** Sets the registry for the client's metrics. */
        public Builder meterRegistry(MeterRegistry registry) {
            this.meterRegistry = registry;
            return this;
        }

        /** Sets the event loops to run on. The caller closes them after the client. */
        public Builder eventLoops(EventLoops loops) {
            this.eventLoops = Optional.of(loops);
            return this;
        }

        /** Makes the client use TLS. Connecting fails with TLS_FILE_INVALID if a file cannot be used. */
        public Builder tls(TlsOptions files) {
            this.tls = Optional.of(files);
            return this;
        }

        /** Sets the password or token to sign in with. */
        public Builder credentials(Credentials value) {
            this.credentials = Optional.of(value);
            return this;
        }

        /** Turns on the cache for gets. */
        public Builder cache(CacheOptions options) {
            this.cache = Optional.of(options);
            return this;
        }

        /** Builds the options. */
        public ClientOptions build() {
            return new ClientOptions(
                    endpoints,
                    openRequestsMax,
                    openBytesMax,
                    oneShot,
                    software,
                    meterRegistry,
                    eventLoops,
                    tls,
                    credentials,
                    cache);
        }
    }
}
