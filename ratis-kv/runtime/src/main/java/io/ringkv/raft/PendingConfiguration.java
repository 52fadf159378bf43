package io.ringkv.raft;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The newest configuration, until the state takes it. It may come with a snapshot, on a network thread: that must not wait until the
 * snapshot is loaded, as entries and votes wait for it, and its sender for an answer (Ratis: {@code
 * SnapshotInstallationHandler#installSnapshotImpl}).
 *
 * <p>Thread-safe.
 */
final class PendingConfiguration {
    private LogPosition newest = LogPosition.NONE;
    private byte @Nullable [] configuration;

    /** Ignored if a newer one was told before. */
    synchronized void tell(LogPosition position, byte[] told) {
        if (position.index() >= newest.index()) {
            newest = position;
            configuration = told;
        }
    }

    /** Hands over what was told and not taken yet. */
    synchronized void handOver(BiConsumer<LogPosition, byte[]> state) {
        byte[] told = configuration;
        if (told != null) {
            configuration = null;
            state.accept(newest, told);
        }
    }
}
