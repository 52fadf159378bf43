package io.ringkv.etcd.transport;

import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.ringkv.admission.CpuPressure;
import io.ringkv.common.time.NanoClock;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What the calls of one gRPC connection share: the backlogs that decide on admission, and the flushes of their replies.
 */
final class GrpcTraffic {

    private static final int CALLS_PER_FLUSH = 16;

    final Http2ConnectionHandler codec;
    private final Channel channel;
    private final NanoClock clock;
    private final BooleanSupplier isCpuShort;

    /** Calls whose requests wait in the client for the {@link ReceiveWindow}. */
    private final RequestBacklog unread = new RequestBacklog();

    /** Calls on keys, until their replies. */
    private final RequestBacklog unanswered = new RequestBacklog();

    private boolean isFlushScheduled;
    private int unflushedCalls;

    GrpcTraffic(Channel channel, Http2ConnectionHandler codec, NanoClock clock, CpuPressure pressure) {
        this.isCpuShort = pressure::isHigh;
        this.channel = channel;
        this.codec = codec;
        this.clock = clock;
    }

    /**
     * Lets a unary call begin, unless a backlog would take too much of its timeout.
     *
     * @param isKv whether it reads or writes keys. Others, such as that of a lock, may wait for any time without an
     *     overload
     */
    boolean admit(int id, @Nullable Duration timeout, boolean isKv) {
        long now = clock.nanos();
        if (timeout != null && !(unread.admits(timeout, now) && (!isKv || admitsKv(timeout, now)))) {
            return false;
        }
        unread.add(id, now);
        if (isKv) {
            unanswered.add(id, now);
        }
        return true;
    }

    private boolean admitsKv(Duration timeout, long now) {
        return !unanswered.isOverloaded(timeout, isCpuShort, now) || unanswered.admits(timeout, now);
    }

    /**
     * Must be called before the first reply of a call. Flushes after every few calls, so that the client can work on
     * their replies while the rest of a burst is encoded.
     */
    void beginReply(int id) {
        unanswered.serve(id, clock.nanos());
        if (++unflushedCalls > CALLS_PER_FLUSH) {
            unflushedCalls = 1;
            channel.flush();
        }
    }

    /** Flushes in a later task of the event loop, so that replies that are ready together leave in one write. */
    void flushSoon() {
        if (!isFlushScheduled) {
            isFlushScheduled = true;
            channel.eventLoop().execute(() -> {
                isFlushScheduled = false;
                unflushedCalls = 0;
                channel.flush();
            });
        }
    }

    /** Notes that data of a call's request has been read. */
    void beginRequest(int id) {
        unread.serve(id, clock.nanos());
    }

    void end(int id) {
        unread.remove(id);
        unanswered.remove(id);
    }
}
