package io.ringkv.etcd.api;

import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.rpc.KeyspaceAdminOp;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Keeps a revision readable during a long call, even if it is compacted. */
final class RevisionPin {
    /** Lets a long read outlast an election. */
    static final Duration PAGE_TIMEOUT = Duration.ofSeconds(20);

    /** A pin lasts a minute, so several renewals may fail. */
    private static final int RENEWAL_MILLIS = 10_000;

    /** Replaced history stays at least twice as long, so a quick reply needs no pin, which is a write. */
    private static final long UNPINNED_MILLIS = 5_000;

    private RevisionPin() {}

    /** Pins a revision once it is known, unless the call ends soon. */
    static void keepLater(EtcdCall call, Supplier<OptionalLong> revision) {
        var unused = call.pause(UNPINNED_MILLIS)
                .thenCompose(over -> call.reads().describe())
                .whenComplete((keyspace, failure) -> {
                    if (failure == null && revision.get().isPresent()) {
                        keep(call, keyspace.getId(), revision.get().getAsLong(), () -> true);
                    } else if (!call.hasEnded()) {
                        keepLater(call, revision);
                    }
                });
    }

    /** Failures are ignored: without the pin, the call fails only if its revision is compacted. */
    static void keep(EtcdCall call, long keyspaceId, long revision, BooleanSupplier isNeeded) {
        if (isNeeded.getAsBoolean() && !call.hasEnded()) {
            var unusedPin = call.keyspace()
                    .administer(keyspaceId, KeyspaceAdminOp.newBuilder().setPin(revision));
            var unusedRenewal = call.pause(RENEWAL_MILLIS).thenRun(() -> keep(call, keyspaceId, revision, isNeeded));
        }
    }
}
