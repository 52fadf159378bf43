package io.ringkv.server.frontend;

import io.ringkv.auth.Caller;
import io.ringkv.server.batch.ReplyTarget;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.RequestHeader;
import org.jspecify.annotations.Nullable;

/** The destination of replies: a batch stream or a unary call. All methods may be called by any thread. */
public interface ReplySink extends ReplyTarget {
    /** Who asks, for fairness between clients; compared by equals. */
    Object client();

    /** Whose rights apply; null on a port without access control. */
    default @Nullable Caller caller() {
        return null;
    }

    /** Buffers a reply; {@link #flush} sends it. Dropped when the caller is gone. */
    void send(RequestHeader request, EncodedReply answer);

    /** Whether the client is still waiting for replies. */
    boolean isOpen();

    /**
     * Whether the client has also sent bytes in about the last second, which a slow client does and a dead one does
     * not.
     */
    default boolean isAlive() {
        return isOpen();
    }

    /** Whether further results may be made for this caller; false when enough of them wait to be sent already. */
    boolean hasRoom();

    /**
     * Runs the action once, on an event loop, when there is room again or the caller is gone.
     *
     * @return false if this caller is not to wait: the action will not run
     */
    boolean whenRoom(Runnable action);
}
