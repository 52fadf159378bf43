package io.ringkv.etcd.api;

import com.google.common.base.CaseFormat;
import com.google.common.collect.SortedMultiset;
import com.google.common.collect.TreeMultiset;
import com.google.protobuf.Message;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.keyspace.Subscriber;
import io.ringkv.etcd.keyspace.WatchHub;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.etcd.NewWatch;
import io.ringkv.rpc.etcd.NewWatch.FilterType;
import io.ringkv.rpc.etcd.WatchCommand;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One stream of etcd's Watch service. It answers its requests in order.
 *
 * <p>Invariant: a progress report names a revision up to which its watches have sent every event, and which is not
 * below one that the stream has sent before. Clients resume from it, and Kubernetes serves reads from its cache by it.
 *
 * <p>Invariant: a watch that has not asked for fragments gets all its events of a revision in one reply, or none of
 * them and a cancellation. Its client resumes after the last revision of which it has seen any event.
 */
final class WatchCall implements EtcdCall.Handler {
    private static final long NO_WATCH = -1;
    private static final long PROGRESS_SECONDS = 5;
    private static final long WATCH_BYTES = 512;

    private final EtcdCall call;
    private final WatchHub hub;
    private final AtomicLong openWatches;
    private final Map<Long, Watch> watches = new HashMap<>();

    /** With {@link #syncedWatches}, it lets a progress request visit no watch. */
    private final SortedMultiset<Long> starts = TreeMultiset.create();

    private final Runnable progressCheck = this::answerProgress;

    /** For each progress request that waits, the revision that was current when it arrived. */
    private final Deque<Long> progressRequests = new ArrayDeque<>(0);

    private CompletableFuture<?> lastRequest = CompletableFuture.allOf();
    /**
     * The watch that has sent a part of a revision. Clients join fragments only if no other reply comes between them.
     */
    private @Nullable Watch fragmenting;

    private CompletableFuture<Boolean> fragmentsSent = CompletableFuture.completedFuture(true);

    /** Null until a watch asks for progress reports. */
    private @Nullable Future<?> progressTimer;

    private int syncedWatches;
    private long nextId;
    private long highestSent;

    WatchCall(EtcdCall call, AtomicLong openWatches) {
        this.call = call;
        this.hub = call.keyspace().hub();
        this.openWatches = openWatches;
        call.endListeners().add(() -> {
            if (progressTimer != null) {
                progressTimer.cancel(false);
            }
            hub.listeners().remove(progressCheck);
            List.copyOf(watches.values()).forEach(Watch::remove);
        });
    }

    @Override
    public CompletableFuture<?> handle(Message message) {
        WatchCommand request = (WatchCommand) message;
        if (!request.hasCreateRequest()) {
            call.access().requireAny();
        }
        String denial = denial(call.access()::requireAny);
        if (denial != null) {
            lastRequest = lastRequest.thenCompose(earlier -> afterFragments(() -> refuse(denial, 0)));
            return lastRequest;
        }
        lastRequest = lastRequest
                .thenCombine(call.revisions(), (earlier, page) -> page)
                .thenCompose(page -> afterFragments(() -> answer(request, page)));
        return lastRequest;
    }

    private CompletableFuture<?> afterFragments(Runnable reply) {
        if (fragmenting != null) {
            return fragmentsSent.thenComposeAsync(sent -> afterFragments(reply), hub.loop());
        }
        if (!call.hasEnded()) {
            reply.run();
        }
        return CompletableFuture.allOf();
    }

    @Override
    public boolean isIdle() {
        return watches.isEmpty() && progressRequests.isEmpty();
    }

    private void refuse(String reason, long revision) {
        call.send(reply(NO_WATCH, revision)
                .setCreated(true)
                .setCanceled(true)
                .setCancelReason(reason)
                .build());
    }

    private void answer(WatchCommand request, KeyspacePage now) {
        if (request.hasCreateRequest()) {
            create(request.getCreateRequest(), now);
        } else if (request.hasCancelRequest()) {
            Watch watch = watches.get(request.getCancelRequest().getWatchId());
            if (watch != null) {
                watch.cancel(reply(watch.id, now.getRevision()));
            }
        } else if (request.hasProgressRequest()) {
            call.hold(WATCH_BYTES);
            progressRequests.add(now.getRevision());
            hub.listeners().add(progressCheck);
        }
        answerProgress();
    }

    private WatchResponse.Builder reply(long id, long revision) {
        return WatchResponse.newBuilder().setHeader(call.header(revision)).setWatchId(id);
    }

    private void create(NewWatch request, KeyspacePage now) {
        KeySpan span = KeyspaceMessages.span(
                request.getKey().isEmpty() ? KeyspaceMessages.ZERO : request.getKey(), request.getRangeEnd());
        String refusal = denial(() -> call.access().requireRead(span));
        if (!KeyspaceMessages.contains(span, span.getStart())) {
            refusal = "mvcc: watcher range is empty";
        } else if (request.getWatchId() != 0 && watches.containsKey(request.getWatchId())) {
            refusal = "mvcc: duplicate watch ID provided on the WatchStream";
        } else if (request.getFiltersList().contains(FilterType.UNRECOGNIZED)) {
            refusal = "ringkv: a filter of the watch is unknown";
        }
        if (refusal != null) {
            refuse(refusal, now.getRevision());
            return;
        }
        long id = request.getWatchId() != 0 ? request.getWatchId() : freeId();
        long start = request.getStartRevision() == 0 ? now.getRevision() + 1 : Math.max(1, request.getStartRevision());
        Watch watch = new Watch(id, request, span, start, now);
        call.hold(watch.heldBytes());
        watches.put(id, watch);
        starts.add(start);
        openWatches.incrementAndGet();
        highestSent = Math.max(highestSent, now.getRevision());
        call.send(reply(id, now.getRevision()).setCreated(true).build());
        if (start < now.getCompacted()) {
            watch.cancelAsCompacted(now);
        } else if (!call.hasEnded()) {
            hub.add(watch);
            if (watch.wantsProgress && progressTimer == null && !call.hasEnded()) {
                progressTimer = hub.loop()
                        .scheduleWithFixedDelay(
                                () -> List.copyOf(watches.values()).forEach(Watch::reportProgress),
                                PROGRESS_SECONDS,
                                PROGRESS_SECONDS,
                                TimeUnit.SECONDS);
            }
        }
    }

    private long freeId() {
        while (watches.containsKey(nextId)) {
            nextId++;
        }
        return nextId++;
    }

    /** Why a check of rights fails, as Go prints the error; null if it passes. */
    private @Nullable String denial(Runnable check) {
        try {
            check.run();
            return null;
        } catch (RingKvException | StatusRuntimeException e) {
            if (EtcdError.isTemporary(e)) {
                call.fail(e);
            }
            Status status = EtcdError.statusOf(e);
            return "rpc error: code = "
                    + CaseFormat.UPPER_UNDERSCORE.to(
                            CaseFormat.UPPER_CAMEL, status.getCode().name()) + " desc = " + status.getDescription();
        }
    }

    private void answerProgress() {
        while (!progressRequests.isEmpty()) {
            long wanted = Math.max(progressRequests.getFirst(), highestSent);
            // A client would resume a watch that starts in the future from an earlier report.
            wanted =
                    Math.max(wanted, (starts.isEmpty() ? 0 : starts.elementSet().last()) - 1);
            if (!watches.isEmpty() && (hub.position() < wanted || syncedWatches < watches.size())) {
                return;
            }
            progressRequests.removeFirst();
            call.release(WATCH_BYTES);
            highestSent = wanted;
            call.send(reply(NO_WATCH, wanted).build());
        }
        hub.listeners().remove(progressCheck);
    }

    private final class Watch extends Subscriber {
        private final long id;
        private final long start;
        private final long compacted;
        private final Set<FilterType> filters;
        private final boolean wantsProgress;
        private final boolean takesFragments;
        private boolean isQuiet = true;

        Watch(long id, NewWatch request, KeySpan span, long start, KeyspacePage now) {
            super(span, request.getPrevKv(), Math.min(start - 1, now.getRevision()));
            this.id = id;
            this.start = start;
            this.compacted = now.getCompacted();
            this.filters = Set.copyOf(request.getFiltersList());
            this.wantsProgress = request.getProgressNotify();
            this.takesFragments = request.getFragment();
        }

        long heldBytes() {
            return WATCH_BYTES + span.getSerializedSize();
        }

        @Override
        protected boolean isReady() {
            return call.isReady() && maySend();
        }

        @Override
        protected void syncChanged(boolean isSynced) {
            syncedWatches += isSynced ? 1 : -1;
        }

        private boolean maySend() {
            return fragmenting == null || equals(fragmenting);
        }

        @Override
        protected boolean accept(List<KeyspaceChange> changes, long through) {
            return maySend() && send(changes, through, false);
        }

        /** All puts of a revision are in its first part, so the parts do not show if the watch drops the deletions. */
        @Override
        protected boolean takesParts(long revision) {
            return takesFragments || revision < start || filters.contains(FilterType.NODELETE);
        }

        @Override
        protected long revisionBytesMax() {
            return call.collectedBytesMax();
        }

        @Override
        protected boolean acceptPart(List<KeyspaceChange> changes, long revision) {
            if (takesParts(revision)) {
                return maySend() && send(changes, revision, takesFragments);
            }
            cancel(reply(id, 0)
                    .setCompactRevision(revision + 1)
                    .setCancelReason("ringkv: the events of revision " + revision + " need more than "
                            + revisionBytesMax() + " bytes of memory; list the keys again, or ask for fragments"));
            return true;
        }

        private void setFragmenting(boolean isFragmenting) {
            if (isFragmenting && fragmenting == null) {
                fragmenting = this;
                fragmentsSent = new CompletableFuture<>();
            } else if (!isFragmenting && equals(fragmenting)) {
                fragmenting = null;
                fragmentsSent.complete(true);
                hub.resumeSoon();
            }
        }

        private boolean send(List<KeyspaceChange> changes, long through, boolean isPart) {
            String denial = denial(() -> call.access().requireRead(span));
            if (denial != null) {
                cancel(reply(id, 0).setCancelReason(denial));
                return true;
            }
            List<WatchResponse> replies = new ArrayList<>(1);
            WatchResponse.Builder reply = reply(id, through);
            long bytes = 0;
            for (KeyspaceChange change : changes) {
                Event event = eventOf(change);
                if (event != null) {
                    bytes += event.getSerializedSize();
                    if (takesFragments && bytes > KeyspaceMessages.MAX_REQUEST_BYTES && reply.getEventsCount() > 0) {
                        replies.add(reply.setFragment(true).build());
                        reply = reply(id, through);
                        bytes = event.getSerializedSize();
                    }
                    reply.addEvents(event);
                }
            }
            if (reply.getEventsCount() == 0 && (isPart || fragmenting == null)) {
                return true;
            }
            replies.add(reply.setFragment(isPart).build());
            isQuiet = false;
            highestSent = Math.max(highestSent, through);
            boolean isSent = call.trySend(replies);
            if (isSent && !call.hasEnded()) {
                setFragmenting(isPart);
            }
            return isSent;
        }

        private @Nullable Event eventOf(KeyspaceChange change) {
            Entry entry = change.getEntry();
            boolean isDeletion = entry.getVersion() == 0;
            if (entry.getModRevision() < start
                    || filters.contains(isDeletion ? FilterType.NODELETE : FilterType.NOPUT)) {
                return null;
            }
            Event.Builder event = Event.newBuilder()
                    .setType(isDeletion ? Event.EventType.DELETE : Event.EventType.PUT)
                    .setKv(RangeReader.keyValueOf(entry));
            // What the compacted revision has replaced counts as compacted.
            if (wantsPrevKv && change.hasFormer() && entry.getModRevision() > compacted) {
                event.setPrevKv(RangeReader.keyValueOf(change.getFormer()));
            }
            return event.build();
        }

        @Override
        protected void failed(Throwable failure) {
            if (Futures.hasCode(failure, ErrorCode.HISTORY_GONE)) {
                var unused = call.keyspace().revisions().thenAccept(this::cancelAsCompacted);
            } else if (!EtcdError.isTemporary(failure)) {
                call.fail(failure);
            } else if (call.needsLeader() && EtcdError.statusOf(failure).getCode() == Status.Code.UNAVAILABLE) {
                call.fail(EtcdError.NO_LEADER.exception());
            }
        }

        void reportProgress() {
            if (wantsProgress
                    && isQuiet
                    && isReady()
                    && hub.isSynced(this)
                    && hub.position() >= Math.max(highestSent, start - 1)) {
                highestSent = hub.position();
                call.send(reply(id, highestSent).build());
            }
            isQuiet = true;
        }

        void cancelAsCompacted(KeyspacePage now) {
            cancel(reply(id, 0).setCompactRevision(now.getCompacted()));
        }

        void cancel(WatchResponse.Builder reply) {
            if (!maySend()) {
                hub.remove(this);
                var unused = afterFragments(() -> cancel(reply));
            } else if (remove()) {
                call.send(reply.setCanceled(true).build());
                hub.loop().execute(() -> {
                    answerProgress();
                    call.settle();
                });
            }
        }

        boolean remove() {
            if (!watches.remove(id, this)) {
                return false;
            }
            starts.remove(start);
            hub.remove(this);
            setFragmenting(false);
            call.release(heldBytes());
            openWatches.decrementAndGet();
            return true;
        }
    }
}
