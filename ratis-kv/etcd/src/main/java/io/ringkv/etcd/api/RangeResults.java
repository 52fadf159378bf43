package io.ringkv.etcd.api;

import com.google.common.base.Preconditions;
import com.google.protobuf.Message;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.RequestOp;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.Gap;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads the ranges of one reply. If their keys are too many or find no memory, the reply waits for its turn and is
 * built again as an outline with {@linkplain Gap gaps}. Protobuf puts the size of a message before it, so each range is
 * then read twice: to measure its gap, and to fill it while the client takes the reply.
 *
 * <p>Invariant: the parts join into the reply that one read at their revisions would give, and the call holds one part
 * at a time.
 */
final class RangeResults {
    /** Leaves room for the outline within the 2 GiB of a protobuf message. */
    private static final long KEY_BYTES_MAX = Integer.MAX_VALUE - (4 << 20);

    private record Missing(RangeReader reader, long bytes) {}

    final EtcdCall call;
    private final boolean mayDivide;
    private final List<Missing> gaps = new ArrayList<>(0);
    private final List<RangeReader> readers = new ArrayList<>(0);
    private boolean isDivided;
    private boolean sorts;
    private long gapBytes;
    private long committedRevision;

    private RangeResults(EtcdCall call, boolean mayDivide) {
        this.call = call;
        this.mayDivide = mayDivide;
    }

    /** For results that the port itself uses. */
    static RangeResults whole(EtcdCall call) {
        return new RangeResults(call, false);
    }

    /** Sends the reply of a method, which must make it with {@link #build}. */
    static CompletableFuture<?> answer(
            EtcdCall call, Function<RangeResults, CompletableFuture<? extends Message>> method) {
        RangeResults results = new RangeResults(call, true);
        return method.apply(results).thenCompose(results::send);
    }

    /** Announces the ranges of a transaction, because the reply may need its turn before it has read them all. */
    void expect(List<RequestOp> operations) {
        for (RequestOp operation : operations) {
            sorts |= RangeReader.sorts(operation.getRequestRange());
            if (operation.hasRequestTxn()) {
                expect(operation.getRequestTxn().getSuccessList());
                expect(operation.getRequestTxn().getFailureList());
            }
        }
    }

    /** @param reply calls {@link #read} for its ranges in their order, and may be run again */
    <T> CompletableFuture<T> build(Supplier<CompletableFuture<T>> reply) {
        gaps.clear();
        gapBytes = 0;
        return reply.get().exceptionallyCompose(failure -> {
            call.dropAll();
            readers.forEach(RangeReader::rewind);
            boolean lacksMemory = Futures.cause(failure) instanceof StatusRuntimeException refusal
                    && refusal.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED;
            if (!mayDivide || isDivided || !lacksMemory) {
                return CompletableFuture.failedFuture(failure);
            }
            return awaitTurn(call, readers, sorts).thenCompose(turn -> {
                isDivided = true;
                return reply.get();
            });
        });
    }

    /**
     * Waits for the memory of one part and of any sort window, and keeps the revisions of the readers from being
     * trimmed.
     */
    static CompletableFuture<?> awaitTurn(EtcdCall call, List<RangeReader> readers, boolean sorts) {
        RevisionPin.keepLater(
                call,
                () -> readers.stream()
                        .mapToLong(RangeReader::revision)
                        .filter(revision -> revision > 0)
                        .min());
        return call.awaitTurn(call.encodedBytes(RangeReader.PART_BYTES) + (sorts ? call.bufferedBytesMax() : 0));
    }

    CompletableFuture<RangeResponse> read(RangeReader reader) {
        readers.add(reader);
        sorts |= !reader.isInKeyOrder();
        if (!isDivided || reader.onlyCounts()) {
            return reader.read(mayDivide ? call.bufferedBytesMax() : Integer.MAX_VALUE);
        }
        long before = gapBytes;
        return SortedRange.measure(reader, bytes -> {
                    gapBytes += bytes;
                    if (gapBytes > KEY_BYTES_MAX) {
                        throw EtcdError.other(
                                Status.RESOURCE_EXHAUSTED,
                                "the reply exceeds the 2 GiB of a protobuf message; read in pages, or use RangeStream");
                    }
                })
                .thenApply(summary -> {
                    if (gapBytes == before) {
                        return summary;
                    }
                    gaps.add(new Missing(reader, gapBytes - before));
                    return summary.toBuilder().addKvs(Gap.of(gapBytes - before)).build();
                });
    }

    private CompletableFuture<Void> send(Message reply) {
        CompletableFuture<Void> sent = CompletableFuture.allOf();
        if (gaps.isEmpty()) {
            call.send(reply);
            return sent;
        }
        for (Missing gap : gaps) {
            sent = sent.thenCompose(earlier -> fill(reply, gap));
        }
        return committedRevision == 0 ? sent : afterCommit(committedRevision, sent);
    }

    private CompletableFuture<Void> fill(Message outline, Missing gap) {
        long[] left = {gap.bytes};
        return SortedRange.stream(gap.reader, part -> {
                    boolean isFirst = left[0] == gap.bytes;
                    left[0] -= part.getSerializedSize();
                    return call.sendPart(outline, part, isFirst);
                })
                .thenRun(() -> Preconditions.checkState(left[0] == 0, "a range has changed at its revision"));
    }

    /**
     * Replaces the failure of this step and of the sending, because any of the usual errors would deny or doubt the
     * commit.
     */
    <T> CompletableFuture<T> afterCommit(long revision, CompletableFuture<T> step) {
        committedRevision = revision;
        return step.exceptionally(failure -> {
            throw EtcdError.other(
                    Status.UNKNOWN,
                    "the request was committed at revision " + revision + ", but its results cannot be returned: "
                            + EtcdError.statusOf(failure).getDescription());
        });
    }
}
