package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.DeletionIds;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The ranges that one transaction deletes. They are one bulk deletion with one id. Guarded by its transaction. */
final class TransactionDeletion {
    private final Calls calls;
    private final List<Span> ranges = new ArrayList<>();
    private String obstacle = BulkDeletion.NO_KEYS;
    private long id;
    private long sentNanos;
    private long sentKeys;

    TransactionDeletion(Calls calls) {
        this.calls = calls;
    }

    /**
     * Returns the number of the range for the writes that delete these keys; 0 if they are no bulk deletion. Call it on
     * the event loop.
     */
    int add(ScanRequest request, int keys) {
        if (keys == 0) {
            return 0;
        }
        if (request.limit() != 0 && keys < Limits.LARGE_DELETION_KEYS) {
            // Taking a few jobs from a queue would otherwise fill the history and the audit log.
            obstacle = "a request with a limit has a record only if it deletes " + Limits.LARGE_DELETION_KEYS
                    + " keys or more";
            return 0;
        }
        id = id == 0 ? DeletionSteps.newId(calls) : id;
        if (!ranges.contains(request.span())) {
            ranges.add(request.span());
        }
        return ranges.indexOf(request.span()) + 1;
    }

    Optional<String> id() {
        return id == 0 ? Optional.empty() : Optional.of(DeletionIds.format(id));
    }

    /**
     * What a commit with a scan sends: the ranges that it deletes, if any.
     *
     * @param removing the writes of keys that are stored
     */
    BulkDelete toMessage(Stream<TxnWrite> removing) {
        BulkDelete.Builder deletion = BulkDelete.newBuilder().setId(id);
        long[] keys = new long[ranges.size() + 1];
        removing.forEach(write -> keys[write.getDeletionRange()]++);
        for (int i = 0; i < ranges.size(); i++) {
            deletion.addRanges(ranges.get(i).toDeletionRange().setKeys(keys[i + 1]));
        }
        sentKeys = Arrays.stream(keys).skip(1).sum();
        sentNanos = calls.nanos();
        return deletion.build();
    }

    /** Asks the shards after the commit. Never fails. */
    CompletableFuture<UndoOffer> offer(Duration timeout) {
        if (sentKeys == 0) {
            return Calls.done(UndoOffer.none(obstacle));
        }
        long deletion = id;
        long keys = sentKeys;
        Span span = ranges.size() == 1 ? ranges.get(0) : Span.ofPrefix(ByteString.EMPTY);
        return DeletionSteps.read(calls, DeletionSteps.query(calls, span, deletion, sentNanos), timeout)
                .handle((steps, failure) ->
                        failure == null ? steps.offer(deletion, keys) : DeletionSteps.unknownOffer(deletion, failure));
    }
}
