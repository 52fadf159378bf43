package io.ringkv.server.batch;

/** Buffers replies and sends them together. */
public interface ReplyTarget {
    /** Schedules the buffered replies, if any, for sending. Never blocks; may be called from any thread. */
    void flush();
}
