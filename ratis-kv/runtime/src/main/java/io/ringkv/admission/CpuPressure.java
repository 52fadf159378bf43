package io.ringkv.admission;

/**
 * The one signal by which a server paces its background work and sheds calls. Thread-safe, and cheap enough to ask for
 * each request.
 */
public interface CpuPressure {
    /** For a process that serves no requests. */
    CpuPressure NONE = new CpuPressure() {
        @Override
        public void noteRequest() {}

        @Override
        public boolean isHigh() {
            return false;
        }

        @Override
        public double backgroundShare() {
            return 1;
        }
    };

    /** Notes work that a caller waits for. Background jobs give way only while there is some. */
    void noteRequest();

    /** Whether work that is ready to run has lately had to wait for the CPU. */
    boolean isHigh();

    /** The part of its time that a background job may work now, above 0 and up to 1. */
    double backgroundShare();

    /** How long a background job rests after it has worked for this long. */
    default long restNanos(long workedNanos) {
        return Math.round(workedNanos * (1 / backgroundShare() - 1));
    }
}
