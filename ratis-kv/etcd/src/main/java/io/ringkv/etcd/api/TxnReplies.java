package io.ringkv.etcd.api;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.DeleteRangeResponse;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.PutResponse;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.RequestOp;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.ResponseOp;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.TxnResponse;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/**
 * Builds the reply to a transaction that has been decided. The shard remembers only a few numbers of a write, so this
 * reads the results from the history: a key that earlier steps have written at the transaction's revision, and any
 * other at the one before.
 */
final class TxnReplies {
    private final RangeResults results;
    private final long before;
    private final Iterator<Boolean> branches;
    private final OptionalInt deleted;
    private final List<KeySpan> written = new ArrayList<>();

    /**
     * @param before the revision on which the conditions were evaluated
     * @param deleted how many keys each deletion has deleted, if that is known
     */
    TxnReplies(RangeResults results, long before, List<Boolean> branches, OptionalInt deleted) {
        this.results = results;
        this.before = before;
        this.branches = branches.iterator();
        this.deleted = deleted;
    }

    CompletableFuture<TxnResponse.Builder> answer(TxnRequest txn) {
        boolean succeeded = branches.next();
        CompletableFuture<TxnResponse.Builder> all = CompletableFuture.completedFuture(TxnResponse.newBuilder()
                .setHeader(ResponseHeader.getDefaultInstance())
                .setSucceeded(succeeded));
        List<RequestOp> operations = succeeded ? txn.getSuccessList() : txn.getFailureList();
        results.expect(operations);
        for (RequestOp operation : operations) {
            all = all.thenCompose(reply -> answer(operation).thenApply(reply::addResponses));
        }
        return all;
    }

    private CompletableFuture<ResponseOp.Builder> answer(RequestOp operation) {
        ResponseOp.Builder reply = ResponseOp.newBuilder();
        return switch (operation.getRequestCase()) {
            case REQUEST_RANGE ->
                read(operation.getRequestRange())
                        .thenApply(range ->
                                reply.setResponseRange(range.toBuilder().setHeader(header())));
            case REQUEST_PUT -> put(operation.getRequestPut()).thenApply(reply::setResponsePut);
            case REQUEST_DELETE_RANGE ->
                delete(operation.getRequestDeleteRange()).thenApply(reply::setResponseDeleteRange);
            case REQUEST_TXN, REQUEST_NOT_SET ->
                answer(operation.getRequestTxn()).thenApply(reply::setResponseTxn);
        };
    }

    private CompletableFuture<RangeResponse> read(RangeRequest range) {
        KeyspaceReadOp.Builder read =
                KeyspaceReadOp.newBuilder().setContinued(true).setRevision(range.getRevision());
        if (range.getRevision() <= 0) {
            KeySpan span = KeyspaceMessages.span(range.getKey(), range.getRangeEnd());
            read.setRevision(before)
                    .getRangeBuilder()
                    .addAllWritten(written.stream()
                            .filter(each -> KeyspaceMessages.overlap(each, span))
                            .toList());
        }
        return results.read(new RangeReader(results.call, range, read));
    }

    private CompletableFuture<PutResponse.Builder> put(PutRequest put) {
        CompletableFuture<RangeResponse> former = put.getPrevKv()
                ? read(RangeRequest.newBuilder().setKey(put.getKey()).build())
                : CompletableFuture.completedFuture(RangeResponse.getDefaultInstance());
        return former.thenApply(range -> {
            written.add(KeyspaceMessages.span(put.getKey(), ByteString.EMPTY));
            PutResponse.Builder reply = PutResponse.newBuilder().setHeader(header());
            return range.getKvsCount() == 0 ? reply : reply.setPrevKv(range.getKvs(0));
        });
    }

    private CompletableFuture<DeleteRangeResponse.Builder> delete(DeleteRangeRequest delete) {
        CompletableFuture<RangeResponse> former = deleted.isPresent() && !delete.getPrevKv()
                ? CompletableFuture.completedFuture(
                        RangeResponse.newBuilder().setCount(deleted.getAsInt()).build())
                : read(RangeRequest.newBuilder()
                        .setKey(delete.getKey())
                        .setRangeEnd(delete.getRangeEnd())
                        .setCountOnly(!delete.getPrevKv())
                        .build());
        return former.thenApply(range -> {
            if (range.getCount() > 0) {
                written.add(KeyspaceMessages.span(delete.getKey(), delete.getRangeEnd()));
            }
            return DeleteRangeResponse.newBuilder()
                    .setHeader(header())
                    .setDeleted(range.getCount())
                    .addAllPrevKvs(range.getKvsList());
        });
    }

    private ResponseHeader.Builder header() {
        return ResponseHeader.newBuilder().setRevision(written.isEmpty() ? before : before + 1);
    }
}
