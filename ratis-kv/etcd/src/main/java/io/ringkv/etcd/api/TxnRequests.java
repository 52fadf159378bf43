package io.ringkv.etcd.api;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.ibm.etcd.api.Compare;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RequestOp;
import com.ibm.etcd.api.TxnRequest;
import io.grpc.Status;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.KeyspaceAccess;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceTxn.Condition;
import io.ringkv.rpc.KeyspaceTxn.Step;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Checks etcd's requests and the rights that both branches need, and translates them into a {@link KeyspaceTxn}. */
final class TxnRequests {
    /** The deepest nesting of transactions that passes the shard's limit on nested protobuf messages. */
    private static final int DEPTH_MAX = 14;

    private final KeyspaceAccess access;

    TxnRequests(KeyspaceAccess access) {
        this.access = access;
    }

    /**
     * The operations that count towards the limit: the longest list of a transaction, plus those of its largest nested
     * one.
     */
    static int operationsOf(TxnRequest request) {
        int nested = 0;
        for (RequestOp operation : Iterables.concat(request.getSuccessList(), request.getFailureList())) {
            nested = operation.hasRequestTxn() ? Math.max(nested, operationsOf(operation.getRequestTxn())) : nested;
        }
        return nested + longestList(request);
    }

    private static int longestList(TxnRequest request) {
        return Math.max(request.getCompareCount(), Math.max(request.getSuccessCount(), request.getFailureCount()));
    }

    KeyspaceTxn translate(TxnRequest request, int operationsMax) {
        KeyspaceTxn txn = translate(request, operationsMax, 0);
        Written.of(txn);
        return txn;
    }

    void check(RangeRequest range) {
        KeySpan span = span(range.getKey(), range.getRangeEnd());
        EtcdError.INVALID_SORT.throwIf(range.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                || range.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED);
        access.requireRead(span);
    }

    private static KeySpan span(ByteString key, ByteString end) {
        EtcdError.EMPTY_KEY.throwIf(key.isEmpty());
        return KeyspaceMessages.span(key, end);
    }

    /**
     * A nested transaction may have as many operations as its parent's longest list leaves. Errors come in etcd's
     * order.
     */
    private KeyspaceTxn translate(TxnRequest request, int operationsMax, int depth) {
        int left = operationsMax - longestList(request);
        EtcdError.TOO_MANY_OPERATIONS.throwIf(left < 0);
        if (depth > DEPTH_MAX) {
            throw EtcdError.other(Status.INVALID_ARGUMENT, "transactions are nested more than " + DEPTH_MAX + " deep");
        }
        KeyspaceTxn.Builder txn = KeyspaceTxn.newBuilder();
        request.getCompareList().forEach(compare -> txn.addConditions(condition(compare)));
        request.getSuccessList().forEach(operation -> txn.addThen(step(operation, left, depth)));
        request.getFailureList().forEach(operation -> txn.addOtherwise(step(operation, left, depth)));
        return txn.build();
    }

    /**
     * Translates a comparison. Its enums are copied by number, because etcd's and the shard's have the same numbers.
     */
    private Condition.Builder condition(Compare compare) {
        KeySpan span = span(compare.getKey(), compare.getRangeEnd());
        access.requireRead(span);
        long number = switch (compare.getTarget()) {
            case VERSION -> compare.getVersion();
            case CREATE -> compare.getCreateRevision();
            case MOD -> compare.getModRevision();
            case LEASE -> compare.getLease();
            case VALUE, UNRECOGNIZED -> 0;
        };
        return Condition.newBuilder()
                .setSpan(span)
                .setSubjectValue(compare.getTargetValue())
                .setRelationValue(compare.getResultValue())
                .setNumber(number)
                .setValue(compare.getValue());
    }

    private Step.Builder step(RequestOp operation, int operationsMax, int depth) {
        Step.Builder step = Step.newBuilder();
        return switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> {
                RangeRequest range = operation.getRequestRange();
                check(range);
                yield range.getRevision() != 0 ? step.setReadRevision(range.getRevision()) : step;
            }
            case REQUEST_PUT -> step.setPut(put(operation.getRequestPut()));
            case REQUEST_DELETE_RANGE -> {
                DeleteRangeRequest delete = operation.getRequestDeleteRange();
                yield step.setDelete(written(delete.getKey(), delete.getRangeEnd(), delete.getPrevKv()));
            }
            case REQUEST_TXN -> step.setNested(translate(operation.getRequestTxn(), operationsMax, depth + 1));
            case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
        };
    }

    private KeyspaceTxn.Put.Builder put(PutRequest put) {
        written(put.getKey(), ByteString.EMPTY, put.getPrevKv());
        LimitChecks.checkKeyLength(put.getKey().size());
        EtcdError.VALUE_PROVIDED.throwIf(put.getIgnoreValue() && !put.getValue().isEmpty());
        EtcdError.LEASE_PROVIDED.throwIf(put.getIgnoreLease() && put.getLease() != 0);
        return KeyspaceTxn.Put.newBuilder()
                .setKey(put.getKey())
                .setValue(put.getValue())
                .setLease(put.getLease())
                .setKeepValue(put.getIgnoreValue())
                .setKeepLease(put.getIgnoreLease());
    }

    private KeySpan written(ByteString key, ByteString end, boolean alsoReads) {
        KeySpan span = span(key, end);
        access.requireWrite(span);
        if (alsoReads) {
            access.requireRead(span);
        }
        return span;
    }

    /**
     * The keys that a list of steps may put, and the spans that it may delete. No path through a transaction may put a
     * key twice, or put and delete it.
     */
    private record Written(NavigableSet<ByteString> puts, List<KeySpan> deletes) {
        Written() {
            this(new TreeSet<>(KeyspaceMessages.KEY_ORDER), new ArrayList<>());
        }

        /** Collects the writes of both branches. They may write the same keys, because only one of them runs. */
        static Written of(KeyspaceTxn txn) {
            return of(txn.getThenList()).add(of(txn.getOtherwiseList()));
        }

        static Written of(List<Step> steps) {
            Written all = new Written();
            for (Step step : steps) {
                Written one = step.hasNested() ? of(step.getNested()) : new Written();
                if (step.hasPut()) {
                    one.puts.add(step.getPut().getKey());
                } else if (step.hasDelete()) {
                    one.deletes.add(step.getDelete());
                }
                EtcdError.DUPLICATE_KEY.throwIf(!Collections.disjoint(all.puts, one.puts)
                        || all.putsInto(one.deletes)
                        || (!one.puts.isEmpty() && one.putsInto(all.deletes)));
                all.add(one);
            }
            return all;
        }

        Written add(Written other) {
            puts.addAll(other.puts);
            deletes.addAll(other.deletes);
            return this;
        }

        boolean putsInto(List<KeySpan> spans) {
            for (KeySpan span : spans) {
                ByteString first = puts.ceiling(span.getStart());
                if (first != null && KeyspaceMessages.contains(span, first)) {
                    return true;
                }
            }
            return false;
        }
    }
}
