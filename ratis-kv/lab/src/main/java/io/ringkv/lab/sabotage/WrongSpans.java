package io.ringkv.lab.sabotage;

import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.Span;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.server.main.ServerParts;
import io.ringkv.shard.InternalKey;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.store.read.ShardReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Sabotages that break one rule of scans in transactions. Each changes the checks of TXN and PREPARE before they are
 * applied.
 */
final class WrongSpans {
    private final ShardReader reader;
    private final boolean prepares;
    private final List<TxnCheck> checks;
    private final List<SpanCheck> spans;

    private WrongSpans(ShardReader reader, boolean prepares, List<TxnCheck> checks, List<SpanCheck> spans) {
        this.reader = reader;
        this.prepares = prepares;
        this.checks = new ArrayList<>(checks);
        this.spans = new ArrayList<>(spans);
    }

    static ServerParts server(Consumer<WrongSpans> change) {
        return EntryRule.readingServer(reader -> (place, to) -> {
            OperationCursor operation = place.operation();
            if (operation.type() == Opcode.TXN) {
                TxnOp txn = Protobuf.body(TxnOp.parser(), operation);
                WrongSpans wrong = new WrongSpans(reader, false, txn.getChecksList(), txn.getSpansList());
                change.accept(wrong);
                EntryRule.rewrite(
                        operation,
                        txn.toBuilder()
                                .clearChecks()
                                .addAllChecks(wrong.checks)
                                .clearSpans()
                                .addAllSpans(wrong.spans),
                        to);
            } else if (operation.type() == Opcode.PREPARE) {
                PrepareOp part = Protobuf.body(PrepareOp.parser(), operation);
                WrongSpans wrong = new WrongSpans(reader, true, part.getChecksList(), part.getSpansList());
                change.accept(wrong);
                EntryRule.rewrite(
                        operation,
                        part.toBuilder()
                                .clearChecks()
                                .addAllChecks(wrong.checks)
                                .clearSpans()
                                .addAllSpans(wrong.spans),
                        to);
            } else {
                EntryRule.copy(operation, to);
            }
        });
    }

    private int storedKeys(SpanCheck check) {
        Span span = Span.of(check.getSpan());
        return reader.query(view -> (int) view.count(InternalKey.data(span.start()), InternalKey.dataEnd(span))
                .keys());
    }

    private boolean isWritten(SpanCheck check) {
        return reader.summary().transactions().isWriteLocked(Span.of(check.getSpan()));
    }

    void acceptAnyCount() {
        spans.replaceAll(check -> check.toBuilder().setKeys(storedKeys(check)).build());
    }

    void skipEmpty() {
        spans.removeIf(check -> check.getKeys() == 0);
    }

    void checkOnlyTheCount() {
        checks.removeIf(check -> !spans.isEmpty());
    }

    void leaveUnlocked() {
        spans.removeIf(check -> prepares && !isWritten(check) && storedKeys(check) == check.getKeys());
    }

    void ignorePreparedWrites() {
        spans.removeIf(check -> isWritten(check) && storedKeys(check) == check.getKeys());
    }

    void endAtLastKey() {
        spans.replaceAll(check -> checks.stream()
                .map(TxnCheck::getKey)
                .filter(Span.of(check.getSpan())::contains)
                .max(KeyspaceMessages.KEY_ORDER)
                .map(last -> check.toBuilder()
                        .setSpan(check.getSpan().toBuilder()
                                .setEnd(Span.ofKey(last).end()))
                        .build())
                .orElse(check));
    }

    void assumeOwnTokens() {
        TokenRange own = Objects.requireNonNull(reader.meta()).range();
        spans.replaceAll(check -> check.toBuilder()
                .setSpan(Span.of(check.getSpan()).toMessage(own))
                .build());
    }
}
