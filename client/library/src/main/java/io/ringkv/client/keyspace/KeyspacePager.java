package io.ringkv.client.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/** Reads a listing of a keyspace one page at a time. For RingKV's own servers and tools; not API. */
public final class KeyspacePager {
    private final Function<ByteString, CompletableFuture<KeyspacePage>> pageFrom;
    private ByteString next;
    private boolean hasNext = true;

    /** @param pageFrom reads the page that begins at a position */
    public KeyspacePager(ByteString start, Function<ByteString, CompletableFuture<KeyspacePage>> pageFrom) {
        this.next = start;
        this.pageFrom = pageFrom;
    }

    /**
     * Lists the present leases, which are entries without a key, and then the keys at a revision.
     *
     * @param id makes a read fail if the keyspace is deleted and created again
     * @param revision 0 for the current one
     */
    public static List<KeyspacePager> ofContent(
            Function<KeyspaceReadOp.Builder, CompletableFuture<KeyspacePage>> reads, long id, long revision) {
        return List.of(ofLeases(reads, id, revision), ofKeys(reads, id, revision, KeyspaceMessages.ZERO));
    }

    /** The first part of {@link #ofContent}. */
    public static KeyspacePager ofLeases(
            Function<KeyspaceReadOp.Builder, CompletableFuture<KeyspacePage>> reads, long id, long revision) {
        return new KeyspacePager(
                KeyspaceMessages.ZERO,
                start -> reads.apply(continued(id, revision).setLeases(start)));
    }

    /** The second part of {@link #ofContent}, from a key on. */
    public static KeyspacePager ofKeys(
            Function<KeyspaceReadOp.Builder, CompletableFuture<KeyspacePage>> reads,
            long id,
            long revision,
            ByteString first) {
        return new KeyspacePager(
                first,
                start -> reads.apply(continued(id, revision)
                        .setRange(KeyspaceReadOp.Range.newBuilder()
                                .setSpan(KeyspaceMessages.span(start, KeyspaceMessages.ZERO))
                                .setLimit(Integer.MAX_VALUE))));
    }

    /** A read that may go below the compacted revision. */
    public static KeyspaceReadOp.Builder continued(long id, long revision) {
        return KeyspaceReadOp.newBuilder().setId(id).setRevision(revision).setContinued(true);
    }

    public boolean hasNext() {
        return hasNext;
    }

    /** Reads the next page. The previous read must have completed. */
    public CompletableFuture<KeyspacePage> next() {
        return pageFrom.apply(next).thenApply(page -> {
            next = page.getNext();
            hasNext = !next.isEmpty();
            return page;
        });
    }

    /** Visits all remaining pages, and completes with the last. */
    public CompletableFuture<KeyspacePage> forEach(Consumer<KeyspacePage> visitor) {
        return forEachWhile(visitor, () -> true);
    }

    /** Like {@link #forEach}, but asks after each page whether to go on. */
    public CompletableFuture<KeyspacePage> forEachWhile(Consumer<KeyspacePage> visitor, BooleanSupplier wantsMore) {
        return next().thenCompose(page -> {
            visitor.accept(page);
            return hasNext && wantsMore.getAsBoolean()
                    ? forEachWhile(visitor, wantsMore)
                    : CompletableFuture.completedFuture(page);
        });
    }
}
