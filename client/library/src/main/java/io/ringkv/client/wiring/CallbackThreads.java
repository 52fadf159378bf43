package io.ringkv.client.wiring;

/**
 * Knows the threads on which clients complete their futures. Such a thread also reads replies and enforces timeouts, so
 * a wait for a reply on it would never end and would stop all other requests.
 */
public final class CallbackThreads {

    private static final ThreadLocal<Boolean> IS_CALLBACK_THREAD = ThreadLocal.withInitial(() -> false);

    private CallbackThreads() {}

    static void addCurrent() {
        IS_CALLBACK_THREAD.set(true);
    }

    /**
     * Checks that the current thread may wait for a reply.
     *
     * @throws IllegalStateException if it is the event loop of any client
     */
    public static void checkMayBlock() {
        if (IS_CALLBACK_THREAD.get()) {
            throw new IllegalStateException("A blocking call on thread "
                    + Thread.currentThread().getName()
                    + " would freeze the RingKV client that runs on it. In a callback, chain an asynchronous call with"
                    + " thenCompose, or move to another thread with thenApplyAsync.");
        }
    }

    /** Whether the current thread may wait for a reply. */
    public static boolean mayBlock() {
        return !IS_CALLBACK_THREAD.get();
    }
}
