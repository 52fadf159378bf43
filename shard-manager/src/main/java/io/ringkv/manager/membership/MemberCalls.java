package io.ringkv.manager.membership;

import io.ringkv.rpc.AttendReply;
import io.ringkv.rpc.AttendRequest;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.CoordinationGrpc;
import io.ringkv.rpc.GetShardMapReply;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.PrepareMemberReply;
import io.ringkv.rpc.PrepareMemberRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Makes the membership calls between managers. Thread-safe. */
public class MemberCalls {

    private static final long ANSWER_MILLIS = 2_000;
    private static final long PREPARE_MILLIS = 15_000;

    private final ChannelCache channels;

    /** Calls by these channels. */
    public MemberCalls(ChannelCache channels) {
        this.channels = channels;
    }

    CompletableFuture<AttendReply> attend(HostPort peerAddress, AttendRequest request) {
        return Unary.call(
                CoordinationGrpc.newStub(channels.to(peerAddress))
                        .withDeadlineAfter(ANSWER_MILLIS, TimeUnit.MILLISECONDS)::attend,
                request);
    }

    CompletableFuture<PrepareMemberReply> prepare(HostPort peerAddress, PrepareMemberRequest request) {
        return Unary.call(
                CoordinationGrpc.newStub(channels.to(peerAddress))
                        .withDeadlineAfter(PREPARE_MILLIS, TimeUnit.MILLISECONDS)::prepareMember,
                request);
    }

    CompletableFuture<GetShardMapReply> shardMap(HostPort clientAddress, GetShardMapRequest request) {
        return Unary.call(
                ClusterGrpc.newStub(channels.to(clientAddress)).withDeadlineAfter(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
                        ::getShardMap,
                request);
    }

    CompletableFuture<ProcessIdentity> identify(HostPort clientAddress) {
        return Unary.call(
                ClusterGrpc.newStub(channels.to(clientAddress)).withDeadlineAfter(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
                        ::identify,
                IdentifyRequest.getDefaultInstance());
    }
}
