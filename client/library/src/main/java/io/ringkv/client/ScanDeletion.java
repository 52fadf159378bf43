package io.ringkv.client;

import io.ringkv.common.concurrent.Futures;
import java.util.concurrent.CompletableFuture;

/** Deletes the keys of a scan, one page at a time. */
final class ScanDeletion {
    private ScanDeletion() {}

    static CompletableFuture<Long> run(RingKvClient client, ScanRequest request) {
        ScanCursor cursor = client.scan(request.withKeysOnly(true).withConsistency(Consistency.LINEARIZABLE));
        CompletableFuture<Long> result = new ClientFuture<>();
        deletePage(client, cursor, new WriteOptions(request.timeout()), 0, result);
        return result.whenComplete((count, failure) -> cursor.close());
    }

    private static void deletePage(
            RingKvClient client, ScanCursor cursor, WriteOptions options, long before, CompletableFuture<Long> result) {
        var unused = cursor.nextPage()
                .thenCompose(page -> Calls.all(page.entries().stream()
                                .map(entry -> client.delete(entry.key(), options))
                                .toList())
                        .thenAccept(deletes -> {
                            long count = before
                                    + deletes.stream()
                                            .filter(DeleteResult::existed)
                                            .count();
                            if (page.more()) {
                                deletePage(client, cursor, options, count, result);
                            } else {
                                result.complete(count);
                            }
                        }))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(Futures.cause(failure));
                    }
                });
    }
}
