package io.ringkv.member;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.auth.AccessControl;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.memory.FairPool;
import io.ringkv.memory.PortMemory;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.LossesGrpc;
import io.ringkv.rpc.MaintenanceGrpc;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.Forwarding;
import io.ringkv.rpc.support.HostPort;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes calls on to the client ports of other members, for clients that cannot reach them. Thread-safe.
 *
 * <p>Invariant: the target is in the shard map, and checks the call against the caller's own credentials and
 * certificate, never those of this process. Messages are neither parsed nor repeated, so a failure is that of a lost
 * connection.
 */
final class CallForwarder {
    private static final int CALLS_MAX = 512;
    private static final Set<String> SERVICES = Set.of(
            KvGrpc.SERVICE_NAME, ClusterGrpc.SERVICE_NAME, MaintenanceGrpc.SERVICE_NAME, LossesGrpc.SERVICE_NAME);

    private final ShardMapPublisher maps;
    private final AccessControl access;
    private final EventLoops loops;
    private final FairPool calls = new FairPool(CALLS_MAX);
    private final PortMemory memory;

    /** @param loops those of the client port; they must add no credentials */
    CallForwarder(ShardMapPublisher maps, AccessControl access, EventLoops loops, PortMemory memory) {
        this.memory = memory;
        this.maps = maps;
        this.access = access;
        this.loops = loops;
    }

    /** The handler of a method; null unless the name asks to forward a service for clients. */
    @Nullable
    ServerMethodDefinition<?, ?> lookup(String name) {
        if (!name.startsWith(Forwarding.METHOD_PREFIX)) {
            return null;
        }
        String original = name.substring(Forwarding.METHOD_PREFIX.length());
        if (!SERVICES.contains(String.valueOf(MethodDescriptor.extractFullServiceName(original)))) {
            return null;
        }
        return ServerMethodDefinition.create(
                MethodDescriptor.newBuilder(new Unparsed(), new Unparsed())
                        .setType(MethodDescriptor.MethodType.UNKNOWN)
                        .setFullMethodName(original)
                        .build(),
                this::start);
    }

    private ServerCall.Listener<byte[]> start(ServerCall<byte[], byte[]> call, Metadata headers) {
        EventExecutor loop = EventLoops.running(loops.group());
        ForwardedCall forwarded = new ForwardedCall(call, calls, memory);
        PeerIdentity peer = PeerIdentity.of(call);
        var unused = access.authenticate(
                        headers.get(AuthHeaders.AUTHORIZATION),
                        peer,
                        call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                        "forwarding a call")
                .thenAcceptAsync(
                        caller -> {
                            HostPort target = member(headers.get(Forwarding.TARGET));
                            forwarded.start(
                                    caller.shareTag(),
                                    () -> Channels.open(target, loops, (EventLoop) loop),
                                    credentials(headers, peer),
                                    loop);
                        },
                        loop)
                .exceptionallyAsync(
                        failure -> {
                            forwarded.fail(FailureStatus.toException(failure));
                            return null;
                        },
                        loop);
        return forwarded;
    }

    private HostPort member(@Nullable String address) {
        return maps.current().stream()
                .flatMap(map -> Stream.concat(
                        map.servers().stream()
                                .filter(server -> server.state() != ServerState.REMOVED)
                                .map(ServerRecord::clientAddress),
                        map.managers().stream().map(ManagerRecord::clientAddress)))
                .filter(listed -> listed.equals(address))
                .findFirst()
                .map(HostPort::parse)
                .orElseThrow(() -> new RingKvException(
                        ErrorCode.UNAVAILABLE, "The address to forward to is not that of a member of this cluster"));
    }

    private static Metadata credentials(Metadata received, PeerIdentity peer) {
        if (received.containsKey(AuthHeaders.ON_BEHALF_OF)) {
            throw new RingKvException(ErrorCode.UNAVAILABLE, "A call on behalf of another user is not forwarded");
        }
        Metadata sent = new Metadata();
        sent.merge(received, Set.of(AuthHeaders.AUTHORIZATION));
        peer.forwardIn(sent);
        return sent;
    }

    private static final class Unparsed implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
