package io.ringkv.lab.etcd;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.Compare;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.DeleteRangeResponse;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.TxnResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Blocking calls to one etcd port. Each failure is a {@link RingKvException} of unknown outcome. Thread-safe. */
public final class EtcdConnection {
    private final Channel channel;
    private final Duration timeout;

    /**
     * @param channel the connection
     * @param timeout the deadline of each call
     */
    public EtcdConnection(Channel channel, Duration timeout) {
        this.channel = channel;
        this.timeout = timeout;
    }

    Channel channel() {
        return channel;
    }

    Duration timeout() {
        return timeout;
    }

    /** A linearizable read of one key. */
    public RangeResponse get(ByteString key) {
        return call(
                KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key).build());
    }

    /** Reads the keys with a prefix in pages, all at the revision of the first, whose header the result has. */
    public RangeResponse list(ByteString prefix, int pageKeys) {
        RangeRequest.Builder request = RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(endOf(prefix))
                .setLimit(pageKeys);
        RangeResponse page = call(KVGrpc.getRangeMethod(), request.build());
        RangeResponse.Builder all = page.toBuilder().clearMore();
        request.setRevision(page.getHeader().getRevision());
        while (page.getMore()) {
            request.setKey(page.getKvs(page.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1])));
            page = call(KVGrpc.getRangeMethod(), request.build());
            all.addAllKvs(page.getKvsList());
        }
        return all.build();
    }

    /** Puts a key, under a new lease unless the TTL is zero. Returns the revision. */
    public long put(ByteString key, String value, Duration ttl) {
        PutRequest.Builder request = PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value));
        if (!ttl.isZero()) {
            LeaseGrantRequest grant =
                    LeaseGrantRequest.newBuilder().setTTL(ttl.toSeconds()).build();
            request.setLease(call(LeaseGrpc.getLeaseGrantMethod(), grant).getID());
        }
        return call(KVGrpc.getPutMethod(), request.build()).getHeader().getRevision();
    }

    /** Deletes a key. Returns the revision, or 0 if the key was absent. */
    public long delete(ByteString key) {
        DeleteRangeResponse reply = call(
                KVGrpc.getDeleteRangeMethod(),
                DeleteRangeRequest.newBuilder().setKey(key).build());
        return reply.getDeleted() == 0 ? 0 : reply.getHeader().getRevision();
    }

    /** Gives all keys one value if the compares hold, and otherwise reads the first key. */
    public TxnResponse putIf(List<Compare> compares, List<ByteString> keys, String value) {
        TxnRequest.Builder request = TxnRequest.newBuilder().addAllCompare(compares);
        keys.forEach(key -> request.addSuccessBuilder()
                .getRequestPutBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8(value)));
        request.addFailureBuilder().getRequestRangeBuilder().setKey(keys.get(0));
        return call(KVGrpc.getTxnMethod(), request.build());
    }

    /** The end of the range of ASCII keys with this prefix. */
    static ByteString endOf(ByteString prefix) {
        return prefix.concat(ByteString.copyFrom(new byte[] {-1}));
    }

    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
        try {
            return ClientCalls.blockingUnaryCall(channel, method, options, request);
        } catch (StatusRuntimeException e) {
            throw new RingKvException(ErrorCode.OUTCOME_UNKNOWN, method.getBareMethodName() + " failed", e);
        }
    }
}
