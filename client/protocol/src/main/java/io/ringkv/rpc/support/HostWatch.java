package io.ringkv.rpc.support;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows the IP addresses of one peer, on behalf of a gRPC name resolver. Thread-safe.
 *
 * <p>gRPC's own resolver logs a stack trace for every failed lookup, and keeps a result for 30 s. Here a name that does
 * not resolve yields an empty list, which fails calls like a refused connection. A name that resolved before keeps its
 * IP addresses, so that an outage of the name service breaks no connection.
 */
public final class HostWatch implements AutoCloseable {
    /** A name may move to another IP address while a different process accepts connections at the old one. */
    private static final long LOOKUP_INTERVAL_MILLIS = 2_000;

    /** Resolves a host name. May block. */
    @FunctionalInterface
    public interface Lookup {
        /** The name service of the JVM. */
        Lookup SYSTEM = InetAddress::getAllByName;

        InetAddress[] addressesOf(String host) throws UnknownHostException;
    }

    private final Supplier<@Nullable HostPort> peer;
    private final Lookup lookup;
    private final Executor blocking;
    private final ScheduledExecutorService timer;
    private final Consumer<List<InetSocketAddress>> listener;

    private @Nullable HostPort reportedFor;
    private @Nullable Set<InetSocketAddress> reported;
    private @Nullable Future<?> nextLookup;
    private boolean isLookingUp;
    private boolean closed;

    /**
     * Creates a watch that starts with the first {@link #refresh}.
     *
     * @param peer supplies the peer's current address; null while it must not be contacted
     * @param blocking runs the lookups
     * @param listener receives the first result and every change, in order; must not block
     */
    public HostWatch(
            Supplier<@Nullable HostPort> peer,
            Lookup lookup,
            Executor blocking,
            ScheduledExecutorService timer,
            Consumer<List<InetSocketAddress>> listener) {
        this.peer = peer;
        this.lookup = lookup;
        this.blocking = blocking;
        this.timer = timer;
        this.listener = listener;
    }

    /** Whether the host is a name, not an IP address. */
    static boolean isName(HostPort address) {
        return address.host().indexOf(':') < 0
                && !address.host().chars().allMatch(c -> c == '.' || (c >= '0' && c <= '9'));
    }

    /** Starts a lookup, unless one is running or the result cannot have changed. */
    public synchronized void refresh() {
        HostPort address = peer.get();
        boolean isCurrent =
                reported != null && Objects.equals(address, reportedFor) && (address == null || !isName(address));
        if (!closed && !isLookingUp && !isCurrent) {
            isLookingUp = true;
            blocking.execute(() -> finish(address, resolve(address)));
        }
    }

    private List<InetSocketAddress> resolve(@Nullable HostPort address) {
        if (address == null) {
            return List.of();
        }
        try {
            return Stream.of(lookup.addressesOf(address.host()))
                    .map(ip -> new InetSocketAddress(ip, address.port()))
                    .toList();
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    private synchronized void finish(@Nullable HostPort address, List<InetSocketAddress> found) {
        isLookingUp = false;
        if (closed) {
            return;
        }
        if (!Objects.equals(address, peer.get())) {
            refresh();
            return;
        }
        try {
            if (reported == null || !found.isEmpty() || !Objects.equals(address, reportedFor)) {
                reportedFor = address;
                report(found);
            }
            cancelNextLookup();
            if (address != null && isName(address)) {
                nextLookup = timer.schedule(this::refresh, LOOKUP_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            }
        } catch (RejectedExecutionException loopHasEnded) {
            closed = true;
        }
    }

    private void report(List<InetSocketAddress> found) {
        Set<InetSocketAddress> before = reported;
        reported = Set.copyOf(found);
        if (reported.equals(before)) {
            return;
        }
        if (before != null && !before.isEmpty() && !found.isEmpty() && Collections.disjoint(before, found)) {
            // Makes gRPC discard the connection together with its backoff, which may have grown to two minutes.
            listener.accept(List.of());
        }
        listener.accept(found);
    }

    private void cancelNextLookup() {
        if (nextLookup != null) {
            nextLookup.cancel(false);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        cancelNextLookup();
    }
}
