package io.ringkv.manager.service;

import io.grpc.stub.StreamObserver;
import io.ringkv.manager.bootstrap.Bootstrap;
import io.ringkv.rpc.BootstrapReply;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ManagerGrpc;
import io.ringkv.rpc.ManagerJoinReply;
import io.ringkv.rpc.ManagerJoinRequest;
import io.ringkv.rpc.support.Unary;

/** The gRPC service for bootstrap requests from operators and other managers. Thread-safe. */
public final class ManagerService extends ManagerGrpc.ManagerImplBase {

    private final Bootstrap bootstrap;

    /** Creates the service. */
    public ManagerService(Bootstrap bootstrap) {
        this.bootstrap = bootstrap;
    }

    @Override
    public void bootstrap(BootstrapRequest request, StreamObserver<BootstrapReply> reply) {
        Unary.answer(bootstrap.bootstrap(request), reply);
    }

    @Override
    public void join(ManagerJoinRequest request, StreamObserver<ManagerJoinReply> reply) {
        Unary.answer(bootstrap.join(request), reply);
    }
}
