package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.keyspace.KeyspaceHistory.Write;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Applies one transaction. It stages all writes before it stores any, so a refusal changes nothing. */
final class KeyspaceTransaction {
    private final Keyspace keyspace;
    private final Map<ByteBuffer, Write> staged = new LinkedHashMap<>();
    private int deleted;
    private long growth;
    private long comparedKeys;

    KeyspaceTransaction(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    KeyspaceMessages.TxnResult apply(KeyspaceTxn txn, BulkDelete deletion) {
        TxnPlan plan = new TxnPlan(txn, keyspace, keyspace.budget);
        comparedKeys = plan.comparedKeys();
        Sweeps sweeps = new Sweeps(keyspace);
        for (KeyspaceTxn.Step step : plan.steps()) {
            if (step.hasPut()) {
                put(step.getPut());
            } else if (step.hasDelete()) {
                keyspace.budget.addScan(step.getDelete());
                if (!sweeps.defer(step.getDelete(), ByteString.EMPTY)) {
                    keyspace.scan(step.getDelete(), (key, record) -> {
                        stage(new Write(key, record, null));
                        return true;
                    });
                }
            }
        }
        KeyspaceRecord.Builder description = keyspace.description;
        plan.checkReads(description);
        KeyspaceRefusedException.unless(
                growth <= 0
                        || description.getDataBytes() + growth
                                <= description.getLimits().getQuotaBytes(),
                ErrorCode.KEYSPACE_FULL);
        boolean isSwept = !sweeps.planned().isEmpty();
        boolean writes = isSwept || !staged.isEmpty();
        new KeyspaceHistory(keyspace).commit(staged.values(), sweeps.planned());
        List<KeySpan> spans = plan.steps().stream()
                .filter(KeyspaceTxn.Step::hasDelete)
                .map(KeyspaceTxn.Step::getDelete)
                .toList();
        if (deletion.getId() != 0
                && (isSwept || deleted > 0)
                && spans.stream().anyMatch(span -> !span.getEnd().isEmpty())) {
            keyspace.changes.deletions().noteInKeyspace(deletion, description, enclosing(spans), isSwept ? 0 : deleted);
        }
        return new KeyspaceMessages.TxnResult(
                plan.branches().get(0), writes, isSwept ? KeyspaceMessages.TxnResult.UNCOUNTED : deleted);
    }

    long comparedKeys() {
        return comparedKeys;
    }

    /** The smallest span that has all keys of these. A bound that is longer than any key is cut. */
    private static Span enclosing(List<KeySpan> spans) {
        List<Span> bounds = spans.stream()
                .map(span -> new Span(
                        Sweeps.shortened(span.getStart()),
                        Sweeps.shortened(ByteString.copyFrom(
                                Objects.requireNonNullElse(KeyspaceMessages.endOf(span), new byte[0])))))
                .toList();
        return new Span(
                bounds.stream().map(Span::start).min(KeyspaceMessages.KEY_ORDER).orElseThrow(),
                bounds.stream().anyMatch(span -> span.end().isEmpty())
                        ? ByteString.EMPTY
                        : bounds.stream()
                                .map(Span::end)
                                .max(KeyspaceMessages.KEY_ORDER)
                                .orElseThrow());
    }

    private void put(KeyspaceTxn.Put put) {
        KeyspaceRefusedException.unless(keyspace.description.getAlarmsCount() == 0, ErrorCode.KEYSPACE_FULL);
        byte[] key = InternalKey.data(put.getKey());
        byte[] before = keyspace.recordToChange(key);
        KeyspaceRefusedException.unless(
                before != null || !(put.getKeepValue() || put.getKeepLease()), ErrorCode.KEY_NOT_FOUND);
        ByteString lease = KeyspaceMessages.leaseBytes(put.getLease());
        if (!lease.isEmpty()) {
            new KeyspaceLeases(keyspace).requireLive(lease);
        }
        long revision = keyspace.description.getRevision() + 1;
        byte[] value = put.getValue().toByteArray();
        DataRecord old = before == null ? null : DataRecord.parse(before);
        stage(new Write(
                key,
                before,
                old == null
                        ? Keyspace.encode(revision, revision, 1, value, lease)
                        : Keyspace.encode(
                                old.createRevision(),
                                revision,
                                old.version() + 1,
                                put.getKeepValue() ? old.value() : value,
                                put.getKeepLease() ? old.lease() : lease)));
    }

    private void stage(Write write) {
        keyspace.budget.add(write.key(), Objects.requireNonNullElse(write.before(), ChangeSet.tombstone()));
        Write earlier = staged.putIfAbsent(ByteBuffer.wrap(write.key()), write);
        if (earlier == null) {
            deleted += write.after() == null ? 1 : 0;
            growth += Keyspace.sizeOf(write.key(), write.after()) - Keyspace.sizeOf(write.key(), write.before());
        } else {
            // Only deletions may overlap.
            KeyspaceRefusedException.unless(
                    earlier.after() == null && write.after() == null, ErrorCode.INVALID_ARGUMENT);
        }
    }
}
