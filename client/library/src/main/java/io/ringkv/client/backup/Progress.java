package io.ringkv.client.backup;

/** Receives the progress of one step after another, from any thread. */
public interface Progress {

    /** Ignores all progress. */
    Progress NONE = new Progress() {};

    /** Starts a step. Its {@code totalBytes} are 0 if they are unknown. */
    default void begin(String verb, long totalBytes) {}

    default void add(long moreRecords, long moreBytes) {}

    /** Tells the user something between two steps. */
    default void note(String text) {}

    /** Returns a view that gives this total to the steps that know none. */
    default Progress expecting(long expectedBytes) {
        Progress target = this;
        return new Progress() {
            @Override
            public void begin(String verb, long totalBytes) {
                target.begin(verb, totalBytes == 0 ? expectedBytes : totalBytes);
            }

            @Override
            public void add(long moreRecords, long moreBytes) {
                target.add(moreRecords, moreBytes);
            }
        };
    }
}
