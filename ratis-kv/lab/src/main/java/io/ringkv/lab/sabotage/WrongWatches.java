package io.ringkv.lab.sabotage;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchRequest;
import io.ringkv.lab.sabotage.hook.ForwardingReader;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.store.query.QueryResult;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.testing.ForwardingClient;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Sabotages that lose events. */
final class WrongWatches {
    private WrongWatches() {}

    /** A watch with a cursor begins now. */
    static RingKvClient resumingFromNow(RingKvClient client) {
        return new ForwardingClient(client) {
            @Override
            public CompletableFuture<Watch> watch(WatchRequest request) {
                boolean lists = request.listing() && request.cursor().isEmpty();
                return client.watch(new WatchRequest(
                        request.key(), request.isPrefix(), lists, Optional.empty(), request.timeout(), false));
            }
        };
    }

    /** A watch resumes one batch after its cursor, as if that had been saved before the batch was delivered. */
    static RingKvClient withCursorAhead(RingKvClient client) {
        return new ForwardingClient(client) {
            @Override
            public CompletableFuture<Watch> watch(WatchRequest request) {
                return request.cursor().isEmpty()
                        ? client.watch(request)
                        : client.watch(request)
                                .thenCompose(watch -> watch.next().thenApply(undelivered -> watch));
            }
        };
    }

    /** Pages of changes lack the expiries. */
    static ShardReader withoutExpiryEvents(ShardReader real) {
        return changingResults(real, WrongWatches::withoutExpiries);
    }

    static ShardReader changingResults(ShardReader real, UnaryOperator<QueryResult> change) {
        return new ForwardingReader(real) {
            @Override
            @SuppressWarnings("unchecked") // a QueryResult replaces a QueryResult
            public <T> T query(Function<ShardView, T> query) {
                T result = super.query(query);
                return result instanceof QueryResult page ? (T) change.apply(page) : result;
            }

            /* Leaves all queries to {@link #query}. */
            @Override
            public <T> @Nullable T queryHeap(Function<ShardView, T> query) {
                return null;
            }
        };
    }

    private static QueryResult withoutExpiries(QueryResult page) {
        if (!(page.body() instanceof ChangesResult changes)) {
            return page;
        }
        ChangesResult.Builder rest = changes.toBuilder().clearChanges();
        changes.getChangesList().stream()
                .filter(change -> change.getType() != ChangeType.CHANGE_TYPE_EXPIRE)
                .forEach(rest::addChanges);
        return new QueryResult(page.code(), page.revision(), rest.build(), page.sentence());
    }
}
