package io.ringkv.gateway;

import io.netty.channel.Channel;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.auth.Caller;
import io.ringkv.auth.MemberClient;
import io.ringkv.auth.SignIn;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.time.NanoClock;
import io.ringkv.gateway.api.HttpApi;
import io.ringkv.gateway.api.JsonLinesProtocol;
import io.ringkv.gateway.http.HttpProtocol;
import io.ringkv.gateway.http.OriginCheck;
import io.ringkv.gateway.http.Routes;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.kv.SharedCommits;
import io.ringkv.gateway.kv.WriteWindow;
import io.ringkv.gateway.net.Acceptor;
import io.ringkv.gateway.net.Protocol;
import io.ringkv.gateway.resp.RefusedCommands;
import io.ringkv.gateway.resp.RespProtocol;
import io.ringkv.gateway.script.ScriptSandbox;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.memory.PortMemory;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.process.tls.ProcessTls;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.support.time.MajorityClock;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP, JSON lines and Redis ports of one server or manager. They use the cluster through a Java client in this
 * process, so any process takes any key. Each of the gateway's event loops has its own client, so a request stays on
 * the thread of its connection. Threads and clients start when they are first needed.
 *
 * <p>Threading: opened and closed by one thread; the rest may be called by any.
 */
public final class Gateway implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Gateway.class);
    private static final int HTTP_OFFSET = 3;
    private static final int PORT_MAX = 65_535;
    private static final int CHANNELS_MAX = 16;

    private final GatewayConfig config;
    private final Owner owner;
    private final EventLoops loops;
    private final Acceptor acceptor;
    private final SignIn signIn;
    private final ChannelCache memberChannels;
    private final HeldPorts held = new HeldPorts();
    private final Set<Acceptor> acceptors = new LinkedHashSet<>();
    private final Routes routes = new Routes();
    private final Map<String, String> addresses = new ConcurrentHashMap<>();
    private final Map<EventExecutor, MemberClient> clients = new LinkedHashMap<>();
    private final Map<WindowKey, WriteWindow> windows = new ConcurrentHashMap<>();
    private final ScriptSandbox scripts;
    private final RefusedCommands refusedCommands = new RefusedCommands(NanoClock.system());

    /**
     * The process that a gateway belongs to.
     *
     * @param listenHost the address to listen on
     * @param address its advertised host, with the base port on which it listens
     * @param anyPorts whether the base port was configured as 0
     * @param budget its memory budget
     * @param memory the share of that budget that all ports but the client port draw on
     * @param loops its event loops
     * @param clientLoops prepares a loop for a client of its cluster
     * @param maps its shard map
     * @param health its health checks
     * @param tls its TLS
     * @param time its time for wall-clock deadlines
     */
    public record Owner(
            String listenHost,
            HostPort address,
            boolean anyPorts,
            MemoryBudget budget,
            PortMemory memory,
            EventLoops loops,
            UnaryOperator<EventLoops> clientLoops,
            ShardMapPublisher maps,
            Health health,
            ProcessTls tls,
            MajorityClock time) {}

    /** Each shard has its own windows, so that a slow one does not delay the writes to others. */
    private record WindowKey(EventExecutor loop, Optional<ShardId> shard) {}

    /** Opens no port yet. */
    public Gateway(GatewayConfig config, Owner owner, SignIn signIn) {
        this.config = config;
        this.owner = owner;
        this.loops = EventLoops.start(config.threads(), "gateway", owner.loops.connections());

        this.acceptor = new Acceptor(owner.loops, loops, owner.memory, config.pipelineDepth(), owner.tls);
        acceptors.add(acceptor);
        this.signIn = signIn;
        this.memberChannels =
                new ChannelCache(owner.loops.withAuthorization(signIn::memberAuthorization), CHANNELS_MAX);
        // The gateway's memory limit bounds the requests, and waits where the client's limits would fail.
        for (EventLoops loop : loops.each()) {
            clients.put(
                    loop.next(),
                    new MemberClient(
                            "gateway", owner.address, owner.clientLoops.apply(loop), owner.budget.heapBytes(), signIn));
        }
        this.scripts = new ScriptSandbox(owner.budget.scriptBytes(), owner.memory.pool(), NanoClock.system());
        HttpApi.addTo(routes, owner.budget.heapBytes());
        owner.health.addTo(routes);
    }

    /** The routes of the HTTP port, to which the process may add its own. */
    public Routes routes() {
        return routes;
    }

    /**
     * A client of this process' cluster, which has all rights of a member. Its futures complete on the calling thread
     * if that is one of the gateway's event loops, and otherwise on the first of them.
     *
     * @throws RingKvException SHUTTING_DOWN
     */
    public RingKvClient client() {
        for (Map.Entry<EventExecutor, MemberClient> each : clients.entrySet()) {
            if (each.getKey().inEventLoop()) {
                return each.getValue().get();
            }
        }
        return clients.values().iterator().next().get();
    }

    /** What the Redis port has refused. */
    public RefusedCommands refusedCommands() {
        return refusedCommands;
    }

    public Owner owner() {
        return owner;
    }

    /** The check that every port with HTTP needs. */
    public OriginCheck origins() {
        List<String> hosts = new ArrayList<>(config.allowedHosts());
        hosts.addAll(List.of(owner.listenHost, owner.address.host()));
        hosts.addAll(owner.tls.hosts());
        return new OriginCheck(hosts);
    }

    private Login newLogin() {
        return new Login(signIn, caller -> caller.view(client()), this::windowFor);
    }

    private WriteWindow windowFor(EventExecutor loop, Bytes key) {
        Optional<ShardId> shard = owner.maps
                .current()
                .map(map -> map.shardFor(KeyHash.token(key.toByteArray())))
                .map(ShardRecord::id);
        return windows.computeIfAbsent(new WindowKey(loop, shard), first -> new WriteWindow(loop));
    }

    /** Channels on which this process is a member. A call for a user needs {@link Caller#forwarding}. */
    public ChannelCache memberChannels() {
        return memberChannels;
    }

    /**
     * Opens the HTTP port, and reserves the {@linkplain #heldPorts others}. Call it after the process has opened its
     * own, so that none of those is taken.
     *
     * @param neighbours the client addresses that other processes of the cluster had when this one last ran
     * @throws RingKvException PORT_IN_USE for a port that was asked for
     */
    public void open(Collection<String> neighbours) {
        OriginCheck origins = origins();
        Supplier<Protocol> http = () -> new HttpProtocol(routes, origins, newLogin(), InstantSource.system());
        // First, because a reserved port would not keep it from listening.
        if (isGiven(config.http())) {
            listen("http", config.http().resolve("http.port", owner.address.port()), http);
        }
        open(
                "resp",
                config.resp(),
                RespProtocol.factory(
                        this::newLogin,
                        config.redis(),
                        owner.time,
                        scripts,
                        new SharedCommits(NanoClock.system()),
                        refusedCommands));
        open("json", config.json(), () -> new JsonLinesProtocol(newLogin()));

        if (config.http().kind() == PortSetting.Kind.AUTO) {
            openDefaultPort(http, neighbours);
        }
    }

    /** All ports but that of HTTP, which answers the probes. The process opens them when it can serve. */
    public HeldPorts heldPorts() {
        return held;
    }

    /** Reserves a port of another module, whose acceptor that module closes. Returns the advertised address. */
    public String open(
            String name, String setting, PortSetting port, Acceptor other, Function<Channel, Protocol> protocols) {
        acceptors.add(other);
        InetSocketAddress wanted = new InetSocketAddress(owner.listenHost, port.resolve(setting, owner.address.port()));
        String address = advertised(held.add(
                name, setting, wanted, reserved -> announce(name, other.listen(name, setting, reserved, protocols))));
        addresses.put(name, address);
        return address;
    }

    private void open(String name, PortSetting setting, Supplier<Protocol> protocols) {
        if (isGiven(setting)) {
            open(name, name + ".port", setting, acceptor, channel -> protocols.get());
            clients.values().forEach(client -> held.addWarmUp(() -> client.get().get(Bytes.utf8(name))));
        }
    }

    private static boolean isGiven(PortSetting setting) {
        return setting.kind() == PortSetting.Kind.FIXED || setting.kind() == PortSetting.Kind.RELATIVE;
    }

    /** The first release used three ports, so the next one may be the base port of a process that is not running. */
    private void openDefaultPort(Supplier<Protocol> http, Collection<String> neighbours) {
        int port = owner.address.port() + HTTP_OFFSET;
        String problem = "The port " + port + " belongs to another process of the cluster";
        if (port > PORT_MAX) {
            problem = "The base port + " + HTTP_OFFSET + " is above " + PORT_MAX;
        } else if (addresses.containsValue(advertised(port))) {
            problem = "The port " + port + " is in use";
        } else if (!neighbours.contains(advertised(port)) && !isInShardMap(advertised(port))) {
            try {
                leaveToItsOwner(listen("http", port, http), advertised(port), problem);
                return;
            } catch (RingKvException taken) {
                problem = "The port " + port + " is in use";
            }
        }
        if (owner.anyPorts) {
            listen("http", 0, http);
        } else {
            warnWithoutHttp(problem);
        }
    }

    private void leaveToItsOwner(Channel socket, String address, String problem) {
        owner.maps.addListener(() -> {
            if (isInShardMap(address) && addresses.remove("http", address)) {
                var unused = socket.close();
                warnWithoutHttp(problem);
            }
        });
    }

    private static void warnWithoutHttp(String problem) {
        LOG.warn("event=http-disabled reason=\"{}\" advice=\"Set http.port to a free port\"", problem);
    }

    private boolean isInShardMap(String address) {
        return owner.maps
                .current()
                .filter(map -> clientAddresses(map).contains(address))
                .isPresent();
    }

    /** The client addresses of the managers and servers in a shard map. */
    public static List<String> clientAddresses(ShardMap map) {
        return Stream.concat(
                        map.managers().stream().map(ManagerRecord::clientAddress),
                        map.servers().stream()
                                .filter(server -> server.state() != ServerState.REMOVED)
                                .map(ServerRecord::clientAddress))
                .toList();
    }

    private Channel listen(String name, int port, Supplier<Protocol> protocols) {
        Channel socket = acceptor.listen(
                name, name + ".port", new InetSocketAddress(owner.listenHost, port), channel -> protocols.get());
        announce(name, socket);
        return socket;
    }

    private void announce(String name, Channel socket) {
        String address = advertised(((InetSocketAddress) socket.localAddress()).getPort());
        addresses.put(name, address);
        LOG.info("event=gateway-listening protocol={} address={}", name, address);
    }

    private String advertised(int port) {
        return new HostPort(owner.address.host(), port).toString();
    }

    /**
     * The advertised addresses of the open and the held ports, under names such as {@code http}, {@code resp} and
     * {@code etcd}.
     */
    public Map<String, String> addresses() {
        return new TreeMap<>(addresses);
    }

    /**
     * Closes all ports, also those of other modules, and waits until the requests that were read are answered, or for
     * the timeout.
     */
    public void drain(long timeoutMillis) {
        held.close();
        acceptors.stream().map(each -> each.drain(timeoutMillis)).toList().forEach(CompletableFuture::join);
    }

    /** Closes the ports, waits briefly for the replies to the requests that were read, and closes the connections. */
    @Override
    public void close() {
        held.close();
        acceptor.close();
        scripts.close();
        clients.values().forEach(MemberClient::close);
        memberChannels.close();
        loops.close();
    }
}
