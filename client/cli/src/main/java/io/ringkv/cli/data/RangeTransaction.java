package io.ringkv.cli.data;

import com.google.protobuf.ByteString;
import io.ringkv.cli.command.Console;
import io.ringkv.client.Batch;
import io.ringkv.client.BatchResult;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.FencingToken;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.CompareAndSetOp;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The operations of a {@code ringkv txn} that uses a range. Unlike in a batch, the client evaluates them. Used once, by
 * one thread.
 */
final class RangeTransaction {

    /** Each returns its part of the JSON output. */
    private final List<Function<BlockingTransaction, Map<String, ?>>> steps = new ArrayList<>();

    private final List<Map<String, ?>> results = new ArrayList<>();
    private final List<Consumer<Console>> output = new ArrayList<>();
    private final List<ScanRequest> deletedPrefixes = new ArrayList<>();
    private @Nullable BlockingTransaction attempt;

    RangeTransaction(List<String> lines, ByteArguments arguments) {
        for (String line : lines) {
            BatchLine.Range range = BatchLine.range(arguments, line);
            Batch.Builder single = Batch.builder();
            if (range != null) {
                steps.add(transaction -> apply(range, transaction));
                if (range.verb().equals("del") && range.request().limit() == 0) {
                    deletedPrefixes.add(range.request());
                }
            } else {
                BatchLine.addTo(single, arguments, line);
            }
            if (single.size() > 0) {
                BatchItem item = single.buildForTransaction().toOperation().getItems(0);
                steps.add(transaction -> apply(item, transaction));
            }
        }
    }

    /** Commits, prints the results, and returns the exit code. */
    int run(RingKvClient client, @Nullable FencingToken guard, WriteOptions options, Console console) {
        UndoNotice undo = new UndoNotice(client, console);
        deletedPrefixes.forEach(range -> undo.before(range.withTimeout(options.timeout()), false));
        Optional<ErrorCode> refusal = Optional.empty();
        try {
            client.blocking()
                    .transact(
                            transaction -> {
                                results.clear();
                                output.clear();
                                attempt = transaction;
                                Optional.ofNullable(guard).ifPresent(transaction::guard);
                                steps.forEach(step -> results.add(step.apply(transaction)));
                                return results;
                            },
                            options);
        } catch (RingKvException e) {
            if (e.family() != ErrorFamily.CONDITION_FAILED
                    || e.code() == ErrorCode.TXN_CONFLICT
                    || results.size() == steps.size()) {
                throw e;
            }
            refusal = Optional.of(e.code());
        }
        boolean applied = refusal.isEmpty();
        if (applied && !console.json()) {
            output.forEach(printer -> printer.accept(console));
        }
        Map<String, Object> document = new LinkedHashMap<>(applied ? Map.of("results", results) : Map.of());
        if (applied && results.stream().anyMatch(result -> result.get("deleted") instanceof Long keys && keys > 0)) {
            document.putAll(undo.after(Objects.requireNonNull(attempt).undoOffer()));
        }
        return OperationsCommand.report(
                new BatchResult(
                        new ShardId(1),
                        applied,
                        0,
                        refusal,
                        applied ? OptionalInt.empty() : OptionalInt.of(results.size())),
                steps.size(),
                false,
                document,
                console);
    }

    private Map<String, ?> apply(BatchLine.Range range, BlockingTransaction transaction) {
        if (range.verb().equals("del")) {
            return number("deleted", transaction.deleteAll(range.request()));
        }
        if (range.verb().equals("scan")) {
            List<KeyValue> entries = transaction.scan(range.request());
            output.add(console -> entries.forEach(entry -> new KeyListing().printEntry(entry, console)));
            return Map.of(
                    "entries",
                    entries.stream()
                            .map(entry -> ReadCommand.describe(entry, true))
                            .toList());
        }
        Long expected = range.expected();
        int count = transaction
                .scan(range.request()
                        .withKeysOnly(true)
                        .withLimit(expected == null ? 0 : Math.min(expected, Integer.MAX_VALUE) + 1))
                .size();
        if (expected != null && count != expected) {
            throw RingKvException.builder(ErrorCode.CONDITION_FAILED).build();
        }
        return number("count", count);
    }

    private Map<String, ?> number(String name, long value) {
        output.add(console -> console.line(Long.toString(value)));
        return Map.of(name, value);
    }

    private static Map<String, ?> apply(BatchItem item, BlockingTransaction transaction) {
        Bytes key = bytes(TxnMessages.keyOf(item));
        CompareAndSetOp compare = item.getCompareAndSet();
        if (compare.hasExpectedValue()) {
            transaction.check(key, Expectation.value(bytes(compare.getExpectedValue())));
        } else if (item.hasCompareAndSet()) {
            transaction.check(
                    key,
                    compare.hasExpectedRevision()
                            ? Expectation.revision(compare.getExpectedRevision())
                            : Expectation.absent());
        }
        if (item.hasIncrement()) {
            transaction.increment(key, item.getIncrement().getDelta());
        } else if (item.hasDelete() || compare.hasDelete()) {
            transaction.delete(key);
        } else {
            transaction.put(key, bytes(item.hasPut() ? item.getPut().getValue() : compare.getValue()));
        }
        return Map.of();
    }

    private static Bytes bytes(ByteString bytes) {
        return Bytes.wrap(bytes.toByteArray());
    }
}
