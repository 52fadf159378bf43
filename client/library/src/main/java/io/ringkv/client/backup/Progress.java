package io.ringkv.client.backup;

/** Receives the progress of one step after another, from any thread. */
public interface Progress {

    /** Ignores all progress. */
    Progress NONE = new Progress() {};

    /** Starts a step. Its {@code totalBytes} are 0 if they are unknown. */
    default void begin(String verb, long totalBytes) {}

    default void add(long moreRecords, long moreBytes) {}
}
