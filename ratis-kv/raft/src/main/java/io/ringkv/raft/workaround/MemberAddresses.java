package io.ringkv.raft.workaround;

import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RaftMember;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.HostWatch;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.apache.ratis.util.PeerProxyMap;
import org.apache.ratis.util.function.CheckedFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tells Ratis' transport where the members of a node's groups are now. Thread-safe.
 *
 * <p>Ratis connects to the first address that it has seen for an id, and ignores a changed one in a configuration
 * (Ratis: {@code PeerProxyMap}, {@code RaftConfigurationImpl#hasNoChange}). Its channels are therefore given a target
 * that names the member, which this gRPC name resolver maps to the current address. The address in the configuration is
 * used only for a member whose current one is not known.
 */
public final class MemberAddresses extends NameResolverProvider implements AutoCloseable {
    /** gRPC has one registry of resolvers per JVM, so each node needs a scheme of its own. */
    private static final AtomicLong NODES = new AtomicLong();

    private final String scheme = "ringkv-node-" + NODES.incrementAndGet();
    private final HostWatch.Lookup lookup;
    private final Set<HostWatch> watches = ConcurrentHashMap.newKeySet();

    /** By member id; null while the node is isolated. */
    private volatile @Nullable Map<Long, String> current = Map.of();

    private volatile LongConsumer reconnect = member -> {};

    public MemberAddresses(HostWatch.Lookup lookup) {
        this.lookup = lookup;
    }

    /** Makes the transport connect through this resolver. To be called before the first group is opened. */
    @SuppressWarnings("unchecked") // the type of the field
    public void install(RaftServerRpc rpc) {
        PeerProxyMap<?> proxies = ((GrpcServicesImpl) rpc).getProxies();
        Field field = RatisInternals.field(PeerProxyMap.class, "createProxy");
        try {
            var standard = (CheckedFunction<RaftPeer, Object, IOException>) field.get(proxies);
            CheckedFunction<RaftPeer, Object, IOException> resolving = peer -> standard.apply(
                    RaftPeer.newBuilder(peer).setAddress(targetOf(peer)).build());
            field.set(proxies, resolving);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of Ratis creates its connections differently", e);
        }
        reconnect = member -> proxies.resetProxy(RaftIds.peer(member));
        NameResolverRegistry.getDefaultRegistry().register(this);
    }

    /** The gRPC target of a member. */
    public String targetOf(RaftPeer peer) {
        return scheme + ":///" + peer.getId() + "/" + URLEncoder.encode(peer.getAddress(), StandardCharsets.UTF_8);
    }

    /** Sets the current Raft addresses by member id, and ends an isolation. Connections follow. */
    public void update(Map<Long, String> addresses) {
        set(Map.copyOf(addresses));
    }

    /**
     * Lets the node reach no member until the next {@link #update}. This keeps a process that may be a copy of a
     * running one from asking for votes under the same id.
     */
    public void isolate() {
        set(null);
    }

    private void set(@Nullable Map<Long, String> addresses) {
        if (!Objects.equals(addresses, current)) {
            current = addresses;
            watches.forEach(HostWatch::refresh);
        }
    }

    /** The current address of a member; null while the node is isolated. */
    public @Nullable String addressOf(RaftMember member) {
        Map<Long, String> addresses = current;
        return addresses == null ? null : addresses.getOrDefault(member.id(), member.address());
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        String[] path = target.getPath().split("/", 3);
        return new Resolver(new RaftMember(Long.parseUnsignedLong(path[1], 16), path[2]), args);
    }

    @Override
    public String getDefaultScheme() {
        return scheme;
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    /** The lowest, so that targets without a scheme still go to gRPC's own resolver. */
    @Override
    protected int priority() {
        return 0;
    }

    @Override
    public void close() {
        NameResolverRegistry.getDefaultRegistry().deregister(this);
    }

    private final class Resolver extends NameResolver {
        private final RaftMember member;
        private final Args args;
        private @Nullable HostWatch watch;
        private boolean hasResolved;

        Resolver(RaftMember member, Args args) {
            this.member = member;
            this.args = args;
        }

        @Override
        public String getServiceAuthority() {
            return RaftIds.text(member.id());
        }

        @Override
        public void start(Listener2 listener) {
            HostWatch started = new HostWatch(
                    this::address,
                    lookup,
                    Objects.requireNonNull(args.getOffloadExecutor(), "offload executor"),
                    args.getScheduledExecutorService(),
                    found -> report(listener, found));
            watch = started;
            watches.add(started);
            started.refresh();
        }

        /** A channel whose member has moved is replaced, because gRPC may keep the failure of the old address. */
        private void report(Listener2 listener, List<InetSocketAddress> found) {
            if (hasResolved && found.isEmpty()) {
                Objects.requireNonNull(args.getOffloadExecutor()).execute(() -> reconnect.accept(member.id()));
            }
            hasResolved = !found.isEmpty();
            listener.onResult(resultOf(found));
        }

        private @Nullable HostPort address() {
            String address = addressOf(member);
            return address == null ? null : HostPort.parseOrNull(address);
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
                watches.remove(watch);
                watch.close();
            }
        }
    }
}
