package io.ringkv.server.compaction;

import io.grpc.stub.StreamObserver;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.CompactReply;
import io.ringkv.rpc.CompactRequest;
import io.ringkv.rpc.MaintenanceGrpc;
import io.ringkv.rpc.ReportBackupReply;
import io.ringkv.rpc.ReportBackupRequest;
import io.ringkv.rpc.support.Unary;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The {@code Maintenance} gRPC service of a KV server. Thread-safe. */
public final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
    private final ServerId self;
    private final Compactor compactor;
    private final LastBackup lastBackup;

    public MaintenanceService(ServerId self, Compactor compactor, LastBackup lastBackup) {
        this.lastBackup = lastBackup;
        this.self = self;
        this.compactor = compactor;
    }

    @Override
    public void compact(CompactRequest request, StreamObserver<CompactReply> reply) {
        Unary.answer(
                compact(request)
                        .thenApply(result -> CompactReply.newBuilder()
                                .setBytesBefore(result.bytesBefore())
                                .setBytesAfter(result.bytesAfter())
                                .build()),
                reply);
    }

    private CompletableFuture<Compactor.Result> compact(CompactRequest request) {
        if (request.getServerId() != self.value()) {
            return wrongServer();
        }
        if (request.getShard() < 1) {
            return refuse(
                    ErrorCode.INVALID_ARGUMENT,
                    "No shard has the number " + Integer.toUnsignedString(request.getShard()));
        }
        return compactor.compact(new ShardId(request.getShard()));
    }

    @Override
    public void reportBackup(ReportBackupRequest request, StreamObserver<ReportBackupReply> reply) {
        if (request.getServerId() != self.value()) {
            Unary.answer(wrongServer(), reply);
            return;
        }
        lastBackup.report(Duration.ofSeconds(Integer.toUnsignedLong(request.getAgeSeconds())));
        Unary.answer(CompletableFuture.completedFuture(ReportBackupReply.getDefaultInstance()), reply);
    }

    private <T> CompletableFuture<T> wrongServer() {
        return refuse(ErrorCode.WRONG_SERVER, "The request is meant for another server; this is " + self);
    }

    private static <T> CompletableFuture<T> refuse(ErrorCode code, String sentence) {
        return CompletableFuture.failedFuture(new RingKvException(code, sentence));
    }
}
