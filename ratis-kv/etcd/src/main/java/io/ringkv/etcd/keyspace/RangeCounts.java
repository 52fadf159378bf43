package io.ringkv.etcd.keyspace;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.concurrent.CompletableFuture;

/**
 * Counts the keys of a range at a revision. Each page of a list reports how many keys are left, so counting them again
 * would make a list quadratic. The keys at a revision never change, so the count of an earlier page is corrected
 * instead.
 */
public final class RangeCounts {
    private static final int LISTS_MAX = 64;

    private record Listing(long life, long revision, ByteString end) {}

    private record Rest(ByteString start, long count) {}

    private final Cache<Listing, Rest> known =
            CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(LISTS_MAX).build();

    RangeCounts() {}

    /**
     * Counts the keys that follow a page.
     *
     * @param range what the page was read with
     * @param life tells the keyspace from earlier ones of its name, whose revisions a restore or an import may repeat
     */
    public CompletableFuture<Long> after(
            KeyspaceReads reads, KeyspacePage page, KeyspaceReadOp.Range range, long life, long revision) {
        ByteString start = page.getNext();
        ByteString end = range.getSpan().getEnd();
        if (start.isEmpty() || range.getWrittenCount() > 0 || end.size() > Limits.MAX_KEY_BYTES) {
            return count(reads, range, revision, start, end);
        }
        Listing listing = new Listing(life, revision, end);
        Rest rest = known.getIfPresent(listing);
        CompletableFuture<Long> counted;
        if (rest == null) {
            counted = count(reads, range, revision, start, end);
        } else if (page.getEntriesCount() > 0 && page.getEntries(0).getKey().equals(rest.start)) {
            counted = CompletableFuture.completedFuture(rest.count - page.getCount());
        } else if (KeyspaceMessages.KEY_ORDER.compare(rest.start, start) <= 0) {
            counted = count(reads, range, revision, rest.start, start).thenApply(between -> rest.count - between);
        } else {
            counted = count(reads, range, revision, start, rest.start).thenApply(between -> rest.count + between);
        }
        return counted.thenApply(count -> {
            known.put(listing, new Rest(start, count));
            return count;
        });
    }

    private static CompletableFuture<Long> count(
            KeyspaceReads reads, KeyspaceReadOp.Range range, long revision, ByteString start, ByteString end) {
        if (start.isEmpty() || start.equals(end)) {
            return CompletableFuture.completedFuture(0L);
        }
        KeyspacePager pages = new KeyspacePager(
                start,
                from -> reads.read(KeyspaceReadOp.newBuilder()
                        .setRevision(revision)
                        .setContinued(true)
                        .setRange(range.toBuilder()
                                .setSpan(KeyspaceMessages.span(from, end))
                                .clearLimit())));
        long[] count = {0};
        return pages.forEach(page -> count[0] += page.getCount()).thenApply(last -> count[0]);
    }
}
