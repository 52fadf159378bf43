package io.ringkv.client;

import static com.google.common.base.Preconditions.checkState;

import io.ringkv.client.connection.ClientLoop;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.wiring.ClientCore;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Scans the shards of a range by merging their pages. Each shard has at most one page in flight and about one buffered;
 * the next page is requested when half of the current one is consumed.
 *
 * <p>Invariant: if the range has one token, each page is one reply, and so one state of its shard. Nothing is read
 * ahead then.
 *
 * <p>If a shard's range or incarnation changes, the scan plans again from the key it has reached.
 *
 * <p>Runs on the client's event loop, except for {@link #nextPage} and {@link #close}.
 */
final class MergingScan implements ScanCursor {

    /** Total size of the pages of all shards, unless the minimum page size requires more. */
    private static final int BUFFER_BYTES = 16 << 20;

    private static final int PAGE_BYTES_MIN = 64 << 10;
    private static final int PAGE_ENTRIES_MIN = 16;
    /** A cluster may have more shards than a client may have outstanding requests. */
    private static final int FETCHES_MAX = 1_024;

    private static final long PLAN_PAUSE_MILLIS = 50;

    /** Reads one page of a shard. An error of the family STALE, or RANGE_CHANGED, makes the scan plan again. */
    interface Pages {
        CompletableFuture<Reply> read(ShardRecord shard, ScanOp page);
    }

    private final ClientCore core;
    private final Pages pages;
    private final Span span;
    private final boolean hasOneToken;
    private final ScanRequest request;
    private final AtomicBoolean asked = new AtomicBoolean();

    /** Completes when the scan fails or is closed. */
    private final CompletableFuture<@Nullable Void> end = new CompletableFuture<>();

    private final List<ShardPages> shards = new ArrayList<>();
    private OrderedMerge merge = new OrderedMerge(0, Comparator.naturalOrder());
    private @Nullable CompletableFuture<ScanPage> pending;
    private List<KeyValue> page = new ArrayList<>();
    private final Map<Bytes, KeyExpiry> bufferedExpiries = new HashMap<>();
    private final Map<Bytes, KeyExpiry> pageExpiries = new HashMap<>();
    private @Nullable Bytes lastKey;
    private long left;
    private boolean planning;
    private boolean planned;
    private boolean ended;

    /** Why the scan ended early. Kept because it can fail between two pages, when no caller is waiting. */
    private @Nullable RingKvException failure;

    private int pageBytes;

    /** The number of the current plan. Replies for earlier plans are ignored. */
    private int plan;

    /** Requests of the current plan that are in flight. */
    private int fetches;

    /** Cancelled when its page ends, because it would keep the buffers of a finished scan in memory. */
    private ClientLoop.Timer planTimeout = () -> {};

    private Deadline pageDeadline;
    private @Nullable RingKvException lastFailedPlan;

    MergingScan(ClientCore core, ScanRequest request, Pages pages) {
        this.pages = pages;
        this.core = core;
        this.request = request;
        this.span = request.reverse() ? request.checkedSpan() : request.span();
        this.hasOneToken = span.hasOneToken();
        this.pageDeadline = Deadline.after(core.loop().clock(), request.timeout());
        this.left = request.limit() == 0 ? Long.MAX_VALUE : request.limit();
    }

    /** Reads the present state, after the claim with this id if it is not 0. */
    static Pages current(Calls calls, ScanRequest request, long claim) {
        return (shard, page) -> calls.call(
                new OperationRequest(
                        OperationType.OPERATION_TYPE_SCAN,
                        page.toByteString(),
                        new Target.Shard(shard.id()),
                        Operations.toMessage(request.consistency()),
                        true,
                        request.timeout(),
                        claim,
                        0),
                (reply, answeredBy) -> {
                    // A shard whose range has changed returns only its new range; other shards own the rest.
                    if (answeredBy.incarnation() != shard.incarnation()
                            || !answeredBy.range().equals(shard.range())) {
                        throw new RingKvException(
                                ErrorCode.STALE_EPOCH, "The range or incarnation of a shard changed during the scan");
                    }
                    return reply;
                });
    }

    @Override
    public CompletableFuture<ScanPage> nextPage() {
        core.checkOpen();
        checkState(asked.compareAndSet(false, true), "the previous page has not arrived yet");
        CompletableFuture<ScanPage> future = new ClientFuture<>();
        core.run(() -> begin(future));
        return future;
    }

    private void begin(CompletableFuture<ScanPage> future) {
        pending = future;
        pageDeadline = Deadline.after(core.loop().clock(), request.timeout());
        core.track(future);
        if (failure != null) {
            fail(failure);
        } else if (ended) {
            complete(false);
        } else if (planned) {
            fill();
        } else {
            planTimeout = core.loop().after(request.timeout().toNanos(), () -> failIfUnplanned(future));
            if (!planning) {
                planning = true;
                core.whenMapKnown(end, this::plan);
            }
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void failIfUnplanned(CompletableFuture<ScanPage> future) {
        if (pending == future && !planned) {
            fail(lastFailedPlan == null ? core.noRoute() : lastFailedPlan);
        }
    }

    /** Restarts from the key that the scan has reached, using the current shard ranges. */
    private void plan() {
        planning = false;
        ShardMap map = core.router().map();
        if (ended) {
            return;
        }
        if (map == null || map.shards().isEmpty() || !map.isComplete()) {
            planAgain(core.noRoute());
            return;
        }
        planned = true;
        fetches = 0;
        plan++;
        shards.clear();
        for (ShardRecord record : span.shardsIn(map)) {
            shards.add(new ShardPages(shards.size(), record, plan));
        }
        merge = new OrderedMerge(shards.size(), request.order());
        bufferedExpiries.clear();
        fill();
    }

    private void planAgain(RingKvException reason) {
        planned = false;
        plan++;
        lastFailedPlan = reason;
        if (pending == null) {
            return; // The next call of nextPage plans again.
        }
        if (pageDeadline.remainingMillis(core.loop().clock()) == 0) {
            fail(reason);
            return;
        }
        planning = true;
        core.loop().after(TimeUnit.MILLISECONDS.toNanos(PLAN_PAUSE_MILLIS), this::plan);
    }

    /** Moves buffered entries into the page and requests more. */
    private void fill() {
        if (pending == null || ended || !planned) {
            return;
        }
        while (!isPageFull() && left > 0) {
            KeyValue next = merge.poll();
            if (next == null) {
                break;
            }
            page.add(next);
            KeyExpiry expiry = bufferedExpiries.isEmpty() ? null : bufferedExpiries.remove(next.key());
            if (expiry != null) {
                pageExpiries.put(next.key(), expiry);
            }
            pageBytes += next.key().size() + next.value().size();
            left--;
            lastKey = next.key();
        }
        boolean done = left == 0 || merge.isDone();
        if (done || isPageFull() || (hasOneToken && !page.isEmpty())) {
            ended = done;
            complete(!done);
            if (hasOneToken) {
                return;
            }
        }
        for (ShardPages shard : List.copyOf(shards)) {
            if (ended) {
                // A request could not be submitted, which ended the scan.
                return;
            }
            shard.fetchIfLow();
        }
    }

    private boolean isPageFull() {
        return page.size() >= request.pageEntries() || pageBytes >= Limits.MAX_PAGE_BYTES;
    }

    private void complete(boolean more) {
        CompletableFuture<ScanPage> future = pending;
        if (future == null) {
            return;
        }
        planTimeout.cancel();
        pending = null;
        pageBytes = 0;
        lastFailedPlan = null;
        ScanPage full = new ScanPage(page, more, pageExpiries);
        pageExpiries.clear();
        page = new ArrayList<>();
        asked.set(false);
        future.complete(full);
    }

    private void fail(RingKvException reason) {
        ended = true;
        end.complete(null);
        failure = reason;
        shards.clear();
        planTimeout.cancel();
        CompletableFuture<ScanPage> future = pending;
        pending = null;
        asked.set(false);
        if (future != null) {
            future.completeExceptionally(reason);
        }
    }

    @Override
    public void close() {
        core.runIfOpen(() -> {
            if (!ended) {
                fail(new RingKvException(ErrorCode.CLIENT_CLOSED, "The scan was closed"));
            }
        });
    }

    /** Fetches the pages of one shard, for the range it had when the scan was planned. */
    private final class ShardPages {

        private final int index;
        private final ShardRecord record;
        private final int ofPlan;
        private Span rest = lastKey == null ? span : request.after(lastKey).span();
        private int lastPageEntries;
        private boolean fetching;
        private boolean exhausted;

        ShardPages(int index, ShardRecord record, int ofPlan) {
            this.index = index;
            this.record = record;
            this.ofPlan = ofPlan;
        }

        void fetchIfLow() {
            if (fetches < FETCHES_MAX && !fetching && !exhausted && merge.buffered(index) <= lastPageEntries / 2) {
                fetching = true;
                fetches++;
                fetch();
            }
        }

        private void fetch() {
            int count = Math.max(1, shards.size());
            long share = 2L * request.pageEntries() / count + 1;
            long entries = Math.min(left, hasOneToken ? request.pageEntries() : Math.max(PAGE_ENTRIES_MIN, share));
            int bytes = Math.min(Limits.MAX_PAGE_BYTES, Math.max(PAGE_BYTES_MIN, BUFFER_BYTES / (2 * count)));
            var unused = pages.read(
                            record,
                            Operations.scan(
                                    request, rest, (int) Math.min(entries, Limits.MAX_SCAN_PAGE_ENTRIES), bytes))
                    .thenAccept(this::took)
                    .whenComplete((taken, failure) -> {
                        if (failure != null) {
                            failed(Calls.reasonOf(failure));
                        }
                    });
        }

        private void took(Reply reply) {
            fetching = false;
            if (ofPlan != plan || ended) {
                return;
            }
            fetches--;
            ScanResult result = Replies.body(reply, ScanResult.parser());
            exhausted = !result.getMore();
            rest = rest.rest(result.getNextStart(), request.reverse());
            lastPageEntries = result.getEntriesCount();
            for (Entry entry : result.getEntriesList()) {
                if (entry.getExpiresAt() != 0 || !entry.getLease().isEmpty()) {
                    bufferedExpiries.put(
                            Bytes.wrap(entry.getKey().toByteArray()), Replies.expiry(entry, reply.getNumber()));
                }
            }
            merge.add(
                    index,
                    result.getEntriesList().stream().map(Replies::keyValue).toList(),
                    exhausted);
            fill();
        }

        private void failed(RingKvException failure) {
            fetching = false;
            if (ofPlan != plan || ended) {
                return;
            }
            if (failure.family() == ErrorFamily.STALE || failure.code() == ErrorCode.RANGE_CHANGED) {
                planAgain(failure);
            } else {
                fail(failure);
            }
        }
    }
}
