package io.ringkv.etcd.api;

import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.CompactionResponse;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.DeleteRangeResponse;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.PutResponse;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.RequestOp;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.TxnResponse;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.KeyspaceAccess;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/** etcd's KV service. The header of a write has its own revision and no later one, which lock recipes rely on. */
final class KvMethods {
    private KvMethods() {}

    static CompletableFuture<RangeResponse> range(EtcdCall call, RangeRequest request) {
        new TxnRequests(call.access()).check(request);
        if (request.getSerializable()) {
            call.allowSerializableReads();
        }
        return new RangeReader(
                        call, request, KeyspaceReadOp.newBuilder().setRevision(Math.max(0, request.getRevision())))
                .read();
    }

    static CompletableFuture<PutResponse> put(EtcdCall call, PutRequest request) {
        return txn(
                        call,
                        TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestPut(request))
                                .build())
                .exceptionallyCompose(failure -> {
                    // Outside a transaction, etcd checks the lease before the key.
                    CompletableFuture<?> checked =
                            request.getLease() != 0 && Futures.hasCode(failure, ErrorCode.KEY_NOT_FOUND)
                                    ? LeaseMethods.timeToLive(
                                                    call,
                                                    LeaseTimeToLiveRequest.newBuilder()
                                                            .setID(request.getLease())
                                                            .build())
                                            .thenAccept(lease -> EtcdError.LEASE_NOT_FOUND.throwIf(lease.getTTL() < 0))
                                    : CompletableFuture.allOf();
                    return checked.thenCompose(exists -> CompletableFuture.failedFuture(failure));
                })
                .thenApply(txn -> txn.getResponses(0).getResponsePut().toBuilder()
                        .setHeader(txn.getHeader())
                        .build());
    }

    static CompletableFuture<DeleteRangeResponse> delete(EtcdCall call, DeleteRangeRequest request) {
        return txn(
                        call,
                        TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(request))
                                .build())
                .thenApply(txn -> txn.getResponses(0).getResponseDeleteRange().toBuilder()
                        .setHeader(txn.getHeader())
                        .build());
    }

    static CompletableFuture<TxnResponse> txn(EtcdCall call, TxnRequest request) {
        KeyspaceTxn txn = new TxnRequests(call.access()).translate(request);
        int puts = 0;
        int deletes = 0;
        for (KeyspaceTxn.Step step : KeyspaceMessages.allSteps(txn)) {
            puts += step.hasPut() ? 1 : 0;
            deletes += step.hasDelete() ? 1 : 0;
        }
        if (puts + deletes > 0) {
            return write(call, request, txn, deletes);
        }
        if (isSerializable(request)) {
            call.allowSerializableReads();
        }
        return call.reads()
                .read(KeyspaceReadOp.newBuilder().setDecide(txn))
                .thenCompose(page -> new TxnReplies(
                                call, page.getRevision(), page.getBranchesList(), OptionalInt.empty())
                        .answer(request)
                        .thenApply(reply ->
                                reply.setHeader(call.header(page.getRevision())).build()));
    }

    private static boolean isSerializable(TxnRequest request) {
        return request.getSuccessCount() + request.getFailureCount() > 0
                && Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
                        .allMatch(operation -> operation.getRequestRange().getSerializable());
    }

    private static CompletableFuture<TxnResponse> write(
            EtcdCall call, TxnRequest request, KeyspaceTxn txn, int deletes) {
        return call.keyspace().write(KeyspaceWriteOp.newBuilder().setTxn(txn)).thenCompose(applied -> {
            KeyspaceMessages.TxnResult result = KeyspaceMessages.TxnResult.of(applied);
            long before = applied.getNumber() - (result.wrote() ? 1 : 0);
            OptionalInt deleted =
                    deletes == 1 || result.deleted() == 0 ? OptionalInt.of(result.deleted()) : OptionalInt.empty();
            return branches(call, txn, result.succeeded(), before)
                    .thenCompose(branches -> new TxnReplies(call, before, branches, deleted).answer(request))
                    .handle((reply, failure) -> {
                        if (failure != null) {
                            // Any other error would tell the client that nothing was written.
                            throw result.wrote() ? EtcdError.TIMEOUT.exception() : new CompletionException(failure);
                        }
                        return reply.setHeader(call.header(applied.getNumber())).build();
                    });
        });
    }

    private static CompletableFuture<List<Boolean>> branches(
            EtcdCall call, KeyspaceTxn txn, boolean succeeded, long before) {
        for (KeyspaceTxn.Step step : succeeded ? txn.getThenList() : txn.getOtherwiseList()) {
            if (step.hasNested()) {
                return call.keyspace()
                        .read(KeyspaceReadOp.newBuilder()
                                .setRevision(before)
                                .setContinued(true)
                                .setDecide(txn))
                        .thenApply(KeyspacePage::getBranchesList);
            }
        }
        return CompletableFuture.completedFuture(List.of(succeeded));
    }

    static CompletableFuture<CompactionResponse> compact(EtcdCall call, CompactionRequest request) {
        KeyspaceAccess access = call.access();
        access.requireWrite(KeyspaceMessages.ALL_KEYS);
        if (access.caller().isSignedInUser()) {
            access.caller()
                    .auditCommand(
                            null,
                            "compact keyspace " + access.keyspace() + " at revision " + request.getRevision(),
                            "ALLOWED");
        }
        return call.keyspace()
                .write(KeyspaceWriteOp.newBuilder().setCompact(request.getRevision()))
                .thenApply(reply -> CompactionResponse.newBuilder()
                        .setHeader(call.header(reply.getNumber()))
                        .build());
    }
}
