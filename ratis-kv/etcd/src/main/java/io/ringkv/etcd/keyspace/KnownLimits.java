package io.ringkv.etcd.keyspace;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspacePage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The port's copy of a keyspace's limits, which is read again only while requests arrive. Confined to the port's event
 * loop.
 */
public final class KnownLimits {
    private static final long REFRESH_MILLIS = 1_000;

    /** Longer than a refresh takes, so that under load no request waits for one. */
    private static final long VALID_MILLIS = 2_000;

    private final Supplier<CompletableFuture<KeyspacePage>> read;
    private final EventExecutor loop;
    private KeyspaceLimits limits = KeyspaceMessages.withDefaults(KeyspaceLimits.getDefaultInstance());
    private @Nullable CompletableFuture<KeyspaceLimits> refresh;
    private int recentReads;
    private int validReads;

    KnownLimits(Supplier<CompletableFuture<KeyspacePage>> read, EventExecutor loop) {
        this.read = read;
        this.loop = loop;
    }

    /** The limits as they were last read. */
    KeyspaceLimits last() {
        if (recentReads == 0) {
            var unused = refresh();
        }
        return limits;
    }

    /**
     * Completes with recent limits. They are read again if they refuse a request, so that raising one takes effect at
     * once.
     */
    public CompletableFuture<KeyspaceLimits> admitting(Predicate<KeyspaceLimits> admits) {
        return validReads > 0 && admits.test(limits) ? CompletableFuture.completedFuture(last()) : refresh();
    }

    /** If the read fails, the former limits stay, and the request meets the failure itself. */
    private CompletableFuture<KeyspaceLimits> refresh() {
        if (refresh == null || refresh.isDone()) {
            refresh = read.get().handle((page, failure) -> {
                limits = failure == null ? KeyspaceMessages.withDefaults(page.getLimits()) : limits;
                recentReads++;
                validReads++;
                var unusedRecent = loop.schedule(() -> recentReads--, REFRESH_MILLIS, TimeUnit.MILLISECONDS);
                var unusedValid = loop.schedule(() -> validReads--, VALID_MILLIS, TimeUnit.MILLISECONDS);
                return limits;
            });
        }
        return refresh;
    }
}
