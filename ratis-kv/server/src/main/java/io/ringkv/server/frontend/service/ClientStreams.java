package io.ringkv.server.frontend.service;

import io.ringkv.auth.rules.UserShare;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.UserCounts;
import io.ringkv.common.time.NanoClock;
import io.ringkv.file.ConnectionBudget;
import io.ringkv.memory.FairPool;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.FrontendMetrics;
import io.ringkv.server.frontend.FrontendSettings;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.support.text.LogText;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the open batch streams, and the unary calls whose request has not arrived or whose reply has not been read.
 * Thread-safe.
 */
final class ClientStreams {
    private static final Logger LOG = LoggerFactory.getLogger(ClientStreams.class);
    private static final long LOG_INTERVAL_NANOS = 1_000_000_000;

    /** An open stream. Its methods may be called on any thread. */
    interface Stream {
        /** Identifies the client; compared by equals. */
        Object client();

        /** Whether bytes have arrived since the last call. */
        boolean takeActivity();

        /** Refuses the stream as a whole, or ends it. On any thread. */
        void fail(Refusal refusal);

        /**
         * Called once per heartbeat interval.
         *
         * @param heard whether the client has sent bytes on any of its streams in that interval
         */
        void tick(StreamTimeouts timeouts, boolean heard);

        long arrivingBytes();

        /** There is a newer shard map. */
        void ringEpochChanged();
    }

    private final FrontendSettings settings;
    private final FrontendMetrics metrics;
    private final NanoClock clock;
    private long lastLoggedNanos;
    private final Set<Stream> open = ConcurrentHashMap.newKeySet();
    private final AtomicInteger count = new AtomicInteger();
    private final Set<UnreadReplyBudget.Call> arriving = ConcurrentHashMap.newKeySet();
    private final UserCounts byUser = new UserCounts();
    private final UnreadReplyBudget unreadReplies;

    /**
     * No streams yet.
     *
     * @param clock for the rate of log lines
     * @param resultBytes memory for results that their clients have not read
     */
    ClientStreams(FrontendSettings settings, FrontendMetrics metrics, NanoClock clock, FairPool resultBytes) {
        this.settings = settings;
        this.metrics = metrics;
        this.clock = clock;
        this.unreadReplies = new UnreadReplyBudget(resultBytes);
        this.lastLoggedNanos = clock.nanos() - LOG_INTERVAL_NANOS;
    }

    /**
     * Logs a stream that was closed for a malformed frame, at most once a second, because any remote peer can cause
     * these.
     */
    void logMalformed(String sentence) {
        long now = clock.nanos();
        synchronized (this) {
            if (now - lastLoggedNanos < LOG_INTERVAL_NANOS) {
                return;
            }
            lastLoggedNanos = now;
        }
        LOG.info("event=malformed-frame problem=\"{}\"", LogText.escape(sentence));
    }

    /** Counts a stream in; false when there are as many as allowed. */
    boolean admit(Stream stream) {
        if (count.incrementAndGet() > settings.streamsMax()) {
            count.decrementAndGet();
            return false;
        }
        open.add(stream);
        metrics.streamsOpen(count.get());
        return true;
    }

    /** Counts a call in until its request is here; false when there are as many as allowed. */
    boolean admit(UnreadReplyBudget.Call call) {
        return arriving.size() < settings.streamsMax() && arriving.add(call);
    }

    /** Counts an admitted stream for the user who has signed in on it, or says why not. */
    @Nullable
    Refusal assign(int user) {
        long own = byUser.of(user);
        if (UserShare.isUsedUp(own, count.get() - 1, capacity())) {
            return Refusal.busy(
                    ErrorCode.TOO_MANY_CONNECTIONS,
                    UserShare.describe(own, capacity(), "streams of the server"),
                    settings.retryAfterMillis());
        }
        byUser.add(user, 1);
        return null;
    }

    void release(int user) {
        byUser.add(user, -1);
    }

    /** Each stream may need a connection of its own. */
    int capacity() {
        return Math.min(settings.streamsMax(), ConnectionBudget.OF_PROCESS.perPort());
    }

    void remove(UnreadReplyBudget.Call call) {
        arriving.remove(call);
    }

    /** The budget for unread replies of unary calls. */
    UnreadReplyBudget unreadReplies() {
        return unreadReplies;
    }

    Refusal tooMany() {
        return Refusal.busy(
                ErrorCode.TOO_MANY_CONNECTIONS,
                "The server has " + Math.max(count.get(), arriving.size()) + " streams or calls; the limit is "
                        + settings.streamsMax(),
                settings.retryAfterMillis());
    }

    void remove(Stream stream) {
        if (open.remove(stream)) {
            metrics.streamsOpen(count.decrementAndGet());
        }
    }

    int count() {
        return count.get();
    }

    /** Called once per heartbeat interval. */
    void tick(FrontendContext context) {
        long arrivingBytes = open.stream().mapToLong(Stream::arrivingBytes).sum()
                + arriving.stream()
                        .mapToLong(UnreadReplyBudget.Call::arrivingBytes)
                        .sum();
        StreamTimeouts timeouts = StreamTimeouts.of(arrivingBytes, context);
        // On a slow link, a large request on one of a client's streams holds back the heartbeats on the other.
        Set<Object> heard =
                open.stream().filter(Stream::takeActivity).map(Stream::client).collect(Collectors.toSet());
        open.forEach(stream -> stream.tick(timeouts, heard.contains(stream.client())));
        arriving.forEach(call -> call.tick(timeouts));
        unreadReplies.tick(timeouts);
    }

    void ringEpochChanged() {
        open.forEach(Stream::ringEpochChanged);
    }

    /** Ends all streams; requests that are not answered by then are in doubt for their clients. */
    void closeAll(Refusal reason) {
        open.forEach(stream -> stream.fail(reason));
    }
}
