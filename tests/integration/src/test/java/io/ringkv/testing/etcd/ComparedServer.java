package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LeaseLeasesResponse;
import com.ibm.etcd.api.LeaseStatus;
import com.ibm.etcd.api.LeaseTimeToLiveResponse;
import com.ibm.etcd.api.LockGrpc;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.WatchCancelRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchGrpc;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.ringkv.common.Await;
import io.ringkv.rpc.etcd.Candidate;
import io.ringkv.rpc.etcd.LeaderReply;
import io.ringkv.rpc.support.HostPort;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A connection to an etcd port. Its replies lack what differs between any two servers. Used by one thread. */
final class ComparedServer implements AutoCloseable {
    private static final List<MethodDescriptor<?, ?>> METHODS = Stream.of(
                    KVGrpc.getServiceDescriptor(), LeaseGrpc.getServiceDescriptor(), LockGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .toList();

    /** Far more than a test takes. */
    private static final double TTL_STEP_SECONDS = 100_000;

    private final ManagedChannel channel;

    ComparedServer(String address) {
        HostPort port = HostPort.parse(address);
        channel = NettyChannelBuilder.forAddress(new InetSocketAddress(port.host(), port.port()))
                .usePlaintext()
                .directExecutor()
                .build();
    }

    /** Calls the method that takes this request. Returns the reply, or the error as text. */
    @SuppressWarnings("unchecked") // the method is chosen by the request's class
    Object call(Message request) {
        var method = (MethodDescriptor<Message, Message>) METHODS.stream()
                .filter(each -> ((MethodDescriptor.ReflectableMarshaller<?>) each.getRequestMarshaller())
                        .getMessageClass()
                        .isInstance(request))
                .findFirst()
                .orElseThrow();
        return call(method, request);
    }

    /** Calls a method of the Election service, which has no generated class. */
    Object election(String name, Message request, Message replyPrototype) {
        return call(electionMethod(name, request, replyPrototype), request);
    }

    /** Starts to observe an election. Each call of the result waits for the next announcement. */
    Supplier<Object> observe(Candidate election) {
        var method = electionMethod("Observe", election, LeaderReply.getDefaultInstance()).toBuilder()
                .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                .build();
        Iterator<Message> replies = ClientCalls.blockingServerStreamingCall(channel, method, options(), election);
        return () -> normalized(replies.next());
    }

    private static MethodDescriptor<Message, Message> electionMethod(String name, Message request, Message reply) {
        return MethodDescriptor.newBuilder(ProtoUtils.marshaller(request), ProtoUtils.marshaller(reply))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("v3electionpb.Election/" + name)
                .build();
    }

    private Object call(MethodDescriptor<Message, Message> method, Message request) {
        try {
            return normalized(ClientCalls.blockingUnaryCall(channel, method, options(), request));
        } catch (StatusRuntimeException e) {
            // etcd's Lock and Election services report every error as UNKNOWN.
            boolean hasCode = !method.getFullMethodName().startsWith("v3");
            return (hasCode ? e.getStatus().getCode() + ": " : "")
                    + e.getStatus().getDescription();
        }
    }

    Watches watches() {
        return new Watches();
    }

    private static CallOptions options() {
        return CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(Await.DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    private static Object normalized(Object value) {
        if (value instanceof List<?> list) {
            return list.stream().map(ComparedServer::normalized).toList();
        }
        if (!(value instanceof Message message)) {
            return value;
        }
        Message.Builder copy = message.toBuilder();
        message.getAllFields().forEach((field, content) -> copy.setField(field, normalized(content)));
        if (copy instanceof ResponseHeader.Builder header) {
            header.clearClusterId().clearMemberId().clearRaftTerm();
        } else if (copy instanceof LeaseTimeToLiveResponse.Builder lease && lease.getTTL() > 0) {
            var keys = lease.getKeysList().stream()
                    .sorted(ByteString.unsignedLexicographicalComparator())
                    .toList();
            lease.clearKeys().addAllKeys(keys).setTTL(Math.round(lease.getTTL() / TTL_STEP_SECONDS));
        } else if (copy instanceof LeaseLeasesResponse.Builder all) {
            var leases = all.getLeasesList().stream()
                    .sorted(Comparator.comparingLong(LeaseStatus::getID))
                    .toList();
            all.clearLeases().addAllLeases(leases);
        }
        return copy.build();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }

    /** One stream of watches. Servers may group revisions into responses as they like, but must not divide one. */
    final class Watches implements AutoCloseable {
        private final BlockingClientCall<WatchRequest, WatchResponse> stream =
                ClientCalls.blockingBidiStreamingCall(channel, WatchGrpc.getWatchMethod(), options());
        private final Map<Long, List<Event>> events = new HashMap<>();

        WatchResponse create(WatchCreateRequest request) throws Exception {
            stream.write(WatchRequest.newBuilder().setCreateRequest(request).build());
            return nextNotice();
        }

        WatchResponse cancel(long id) throws Exception {
            stream.write(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                    .build());
            return nextNotice();
        }

        /** The next response without events. */
        WatchResponse nextNotice() throws Exception {
            WatchResponse response = read();
            while (response.getEventsCount() > 0) {
                response = read();
            }
            return (WatchResponse) normalized(response);
        }

        /** All events of a watch, once it has had one of this revision. */
        List<Event> eventsUpTo(long id, long revision) throws Exception {
            while (lastRevision(id) < revision) {
                WatchResponse response = read();
                assertThat(response.getEventsList()).as("%s", response).isNotEmpty();
            }
            return eventsOf(id);
        }

        private WatchResponse read() throws Exception {
            WatchResponse response = stream.read();
            if (response.getEventsCount() > 0) {
                long id = response.getWatchId();
                assertThat(response.getEvents(0).getKv().getModRevision()).isGreaterThan(lastRevision(id));
                eventsOf(id).addAll(response.getEventsList());
                assertThat(response.getHeader().getRevision()).isGreaterThanOrEqualTo(lastRevision(id));
            }
            return response;
        }

        private List<Event> eventsOf(long id) {
            return events.computeIfAbsent(id, unused -> new ArrayList<>());
        }

        private long lastRevision(long id) {
            List<Event> received = eventsOf(id);
            return received.isEmpty()
                    ? 0
                    : received.get(received.size() - 1).getKv().getModRevision();
        }

        @Override
        public void close() {
            stream.cancel("the round is over", null);
        }
    }
}
