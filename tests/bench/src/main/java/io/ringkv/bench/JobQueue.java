package io.ringkv.bench;

import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A queue in RingKV, whose consumer scans for the first key of a prefix and deletes it. */
final class JobQueue implements AutoCloseable {
    private static final int ITEMS = 40_000;
    private static final int TAKEN = 5_000;
    private static final int PUT_AT_ONCE = 500;

    private final RingKvClient client;
    private final String prefix;

    JobQueue(String endpoints, String prefix) {
        this.client = RingKvClient.connect(ClientOptions.of(endpoints));
        this.prefix = prefix;
    }

    /** Fills the queue, takes some items, and returns their number. */
    int run() {
        for (int first = 0; first < ITEMS; first += PUT_AT_ONCE) {
            IntStream.range(first, first + PUT_AT_ONCE)
                    .mapToObj(item -> client.put(Bytes.utf8(prefix + (ITEMS * 10 + item)), Bytes.utf8("job")))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        for (int item = 0; item < TAKEN; item++) {
            try (Scan first = client.blocking().scan(ScanRequest.prefix(prefix).withLimit(1))) {
                client.blocking().delete(first.next().key());
            }
        }
        return TAKEN;
    }

    @Override
    public void close() {
        client.close();
    }
}
