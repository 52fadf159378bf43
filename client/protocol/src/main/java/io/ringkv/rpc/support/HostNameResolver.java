package io.ringkv.rpc.support;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.EquivalentAddressGroup;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the host name of one channel with a {@link HostWatch}. Results are passed to gRPC on the channel's event
 * loop, so a call to an unknown host fails on the same thread as a call whose connection is refused.
 */
final class HostNameResolver extends NameResolver.Factory implements ClientInterceptor {
    /** How gRPC describes the failure of a call when the list of addresses is empty. */
    private static final String NO_ADDRESS = "NameResolver returned no usable address";

    private final HostPort address;
    private final HostWatch.Lookup lookup;
    private final ScheduledExecutorService loop;
    private volatile Runnable restart = () -> {};

    HostNameResolver(HostPort address, HostWatch.Lookup lookup, ScheduledExecutorService loop) {
        this.address = address;
        this.lookup = lookup;
        this.loop = loop;
    }

    /**
     * Sets how the channel discards its connection and resolver. An empty list of addresses is not enough: gRPC closes
     * the old connection late, and lets its state overwrite that of the new one.
     */
    void whenHostMoves(Runnable action) {
        restart = action;
    }

    @Override
    public String getDefaultScheme() {
        return "ringkv";
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return new Resolver(Objects.requireNonNull(args.getOffloadExecutor(), "offload executor"));
    }

    /** Names the host in the status of a call that had no address to go to. */
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<R> listener, Metadata headers) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                super.onClose(explained(status), trailers);
                            }
                        },
                        headers);
            }
        };
    }

    private Status explained(Status status) {
        return String.valueOf(status.getDescription()).startsWith(NO_ADDRESS)
                ? status.withDescription("Unable to resolve host " + address.host())
                        .withCause(new UnknownHostException(address.host()))
                : status;
    }

    private final class Resolver extends NameResolver {
        private final Executor blocking;
        private @Nullable HostWatch watch;
        private boolean hasResolved;
        private boolean hasMoved;

        Resolver(Executor blocking) {
            this.blocking = blocking;
        }

        @Override
        public String getServiceAuthority() {
            return address.toString();
        }

        @Override
        public void start(Listener2 listener) {
            watch = new HostWatch(
                    () -> address, lookup, blocking, loop, found -> loop.execute(() -> report(listener, found)));
            refresh();
        }

        private void report(Listener2 listener, List<InetSocketAddress> found) {
            if (hasMoved) {
                return;
            }
            if (hasResolved && found.isEmpty()) {
                hasMoved = true;
                restart.run();
            } else {
                hasResolved = !found.isEmpty();
                listener.onResult(resultOf(found));
            }
        }

        private static ResolutionResult resultOf(List<InetSocketAddress> found) {
            return ResolutionResult.newBuilder()
                    .setAddressesOrError(StatusOr.fromValue(
                            found.stream().map(EquivalentAddressGroup::new).toList()))
                    .build();
        }

        @Override
        public void refresh() {
            if (watch != null) {
                watch.refresh();
            }
        }

        @Override
        public void shutdown() {
            if (watch != null) {
                watch.close();
            }
        }
    }
}
