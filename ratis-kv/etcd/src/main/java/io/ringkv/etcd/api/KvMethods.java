package io.ringkv.etcd.api;

import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.CompactionResponse;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.DeleteRangeResponse;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.PutResponse;
import com.ibm.etcd.api.RequestOp;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.TxnResponse;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.DeletionIds;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.KeyspaceAccess;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** etcd's KV service. The header of a write has its own revision and no later one, which lock recipes rely on. */
final class KvMethods {
    /** Half the time for which compacted history stays. */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);

    private KvMethods() {}

    static CompletableFuture<PutResponse> put(RangeResults results, PutRequest request) {
        return txn(
                        results,
                        TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestPut(request))
                                .build())
                .exceptionallyCompose(failure -> {
                    // Outside a transaction, etcd checks the lease before the key.
                    CompletableFuture<?> checked =
                            request.getLease() != 0 && Futures.hasCode(failure, ErrorCode.KEY_NOT_FOUND)
                                    ? LeaseMethods.timeToLive(
                                                    results.call,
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

    static CompletableFuture<DeleteRangeResponse> delete(RangeResults results, DeleteRangeRequest request) {
        return txn(
                        results,
                        TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(request))
                                .build())
                .thenApply(txn -> txn.getResponses(0).getResponseDeleteRange().toBuilder()
                        .setHeader(txn.getHeader())
                        .build());
    }

    static CompletableFuture<TxnResponse> txn(RangeResults results, TxnRequest request) {
        int operations = TxnRequests.operationsOf(request);
        if (operations <= KeyspaceMessages.SMALLEST_TXN_OPERATIONS) {
            return execute(results, request, operations);
        }
        return results.call
                .keyspace()
                .limits()
                .admitting(limits -> operations <= limits.getTxnOperations())
                .thenCompose(limits -> execute(results, request, limits.getTxnOperations()));
    }

    private static CompletableFuture<TxnResponse> execute(RangeResults results, TxnRequest request, int operationsMax) {
        EtcdCall call = results.call;
        KeyspaceTxn txn = new TxnRequests(call.access()).translate(request, operationsMax);
        int puts = 0;
        int deletes = 0;
        Set<Long> leases = new LinkedHashSet<>();
        for (KeyspaceTxn.Step step : KeyspaceMessages.allSteps(txn)) {
            puts += step.hasPut() ? 1 : 0;
            deletes += step.hasDelete() ? 1 : 0;
            if (step.getPut().getLease() != 0) {
                leases.add(step.getPut().getLease());
            }
        }
        if (puts + deletes > 0 || KeyspaceCalls.needsUpload(txn)) {
            CompletableFuture<?> allowed = CompletableFuture.allOf();
            for (long lease : leases) {
                allowed = allowed.thenCompose(earlier -> LeaseMethods.requireUsable(call, lease));
            }
            int deletions = deletes;
            return allowed.thenCompose(checked -> write(results, request, txn, deletions));
        }
        if (isSerializable(request)) {
            call.allowSerializableReads();
        }
        return call.reads()
                .read(KeyspaceReadOp.newBuilder().setDecide(txn))
                .thenCompose(page -> results.build(() -> new TxnReplies(
                                        results, page.getRevision(), page.getBranchesList(), OptionalInt.empty())
                                .answer(request))
                        .thenApply(reply ->
                                reply.setHeader(call.header(page.getRevision())).build()));
    }

    private static boolean isSerializable(TxnRequest request) {
        return request.getSuccessCount() + request.getFailureCount() > 0
                && Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
                        .allMatch(operation -> operation.getRequestRange().getSerializable());
    }

    private static CompletableFuture<TxnResponse> write(
            RangeResults results, TxnRequest request, KeyspaceTxn txn, int deletes) {
        EtcdCall call = results.call;
        KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder().setTxn(txn);
        if (deletes > 0
                && KeyspaceMessages.allSteps(txn).stream()
                        .anyMatch(step -> !step.getDelete().getEnd().isEmpty())) {
            call.keyspace().markAsDeletion(write, call.access().caller().userOf(null));
        }
        return call.write(write).thenCompose(applied -> {
            KeyspaceMessages.TxnResult result = KeyspaceMessages.TxnResult.of(applied);
            long before = applied.getNumber() - (result.wrote() ? 1 : 0);
            OptionalInt deleted =
                    result.deleted() == 0 || (deletes == 1 && result.deleted() != KeyspaceMessages.TxnResult.UNCOUNTED)
                            ? OptionalInt.of(result.deleted())
                            : OptionalInt.empty();
            Supplier<CompletableFuture<TxnResponse>> reply = () -> branches(call, txn, result.succeeded(), before)
                    .thenCompose(branches ->
                            results.build(() -> new TxnReplies(results, before, branches, deleted).answer(request)))
                    .thenApply(found ->
                            found.setHeader(call.header(applied.getNumber())).build());
            CompletableFuture<TxnResponse> answer = result.wrote()
                    ? results.afterCommit(applied.getNumber(), call.retryFor(REPLY_TIMEOUT, reply))
                    : reply.get();
            return result.deleted() == 0
                    ? answer
                    : answer.whenComplete((response, failure) -> audit(
                            call.access(),
                            result.succeeded() ? request.getSuccessList() : request.getFailureList(),
                            response,
                            "at revision " + applied.getNumber()
                                    + (write.hasDeletion()
                                            ? " with id "
                                                    + DeletionIds.format(
                                                            write.getDeletion().getId())
                                            : "")));
        });
    }

    /**
     * @param response null if the reply has failed after the commit, which leaves the counts and the nested branches
     *     unknown
     */
    private static void audit(
            KeyspaceAccess access, List<RequestOp> operations, @Nullable TxnResponse response, String place) {
        for (int i = 0; i < operations.size(); i++) {
            RequestOp operation = operations.get(i);
            if (operation.hasRequestDeleteRange()) {
                DeleteRangeRequest delete = operation.getRequestDeleteRange();
                access.auditDeletion(
                        KeyspaceMessages.span(delete.getKey(), delete.getRangeEnd()),
                        response == null
                                ? OptionalLong.empty()
                                : OptionalLong.of(response.getResponses(i)
                                        .getResponseDeleteRange()
                                        .getDeleted()),
                        place);
            } else if (operation.hasRequestTxn()) {
                TxnResponse nested =
                        response == null ? null : response.getResponses(i).getResponseTxn();
                if (nested == null || nested.getSucceeded()) {
                    audit(access, operation.getRequestTxn().getSuccessList(), nested, place);
                }
                if (nested == null || !nested.getSucceeded()) {
                    audit(access, operation.getRequestTxn().getFailureList(), nested, place);
                }
            }
        }
    }

    /** The transaction without what only its writes need, so that one read can carry it. */
    private static KeyspaceTxn.Builder conditionsOf(KeyspaceTxn txn) {
        KeyspaceTxn.Builder conditions = txn.toBuilder().clearThen().clearOtherwise();
        txn.getThenList().stream()
                .filter(KeyspaceTxn.Step::hasNested)
                .forEach(step -> conditions.addThenBuilder().setNested(conditionsOf(step.getNested())));
        txn.getOtherwiseList().stream()
                .filter(KeyspaceTxn.Step::hasNested)
                .forEach(step -> conditions.addOtherwiseBuilder().setNested(conditionsOf(step.getNested())));
        return conditions;
    }

    private static CompletableFuture<List<Boolean>> branches(
            EtcdCall call, KeyspaceTxn txn, boolean succeeded, long before) {
        for (KeyspaceTxn.Step step : succeeded ? txn.getThenList() : txn.getOtherwiseList()) {
            if (step.hasNested()) {
                return call.reads()
                        .read(KeyspaceReadOp.newBuilder()
                                .setRevision(before)
                                .setContinued(true)
                                .setDecide(conditionsOf(txn)))
                        .thenApply(KeyspacePage::getBranchesList);
            }
        }
        return CompletableFuture.completedFuture(List.of(succeeded));
    }

    static CompletableFuture<CompactionResponse> compact(EtcdCall call, CompactionRequest request) {
        KeyspaceAccess access = call.access();
        access.requireWrite(KeyspaceMessages.ALL_KEYS);
        access.audit("compact keyspace " + access.keyspace() + " at revision " + request.getRevision());
        return call.write(KeyspaceWriteOp.newBuilder().setCompact(request.getRevision()))
                .thenApply(reply -> CompactionResponse.newBuilder()
                        .setHeader(call.header(reply.getNumber()))
                        .build());
    }
}
