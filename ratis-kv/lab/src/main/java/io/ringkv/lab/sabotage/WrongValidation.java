package io.ringkv.lab.sabotage;

import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.GetResult;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.lab.sabotage.hook.ForwardingReader;
import io.ringkv.server.main.ServerParts;
import io.ringkv.store.read.StoredRecord;
import io.ringkv.testing.ForwardingClient;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Sabotages that let a client use an outdated entry of its cache. */
final class WrongValidation {

    private WrongValidation() {}

    /** A get takes a key's version for its mod revision. Versions begin again after a deletion. */
    static ServerParts byVersion() {
        return ForwardingReader.server(real -> new ForwardingReader(real) {
            @Override
            public @Nullable StoredRecord get(byte[] key) {
                return withVersionAsRevision(super.get(key));
            }

            @Override
            public @Nullable List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit) {
                List<@Nullable StoredRecord> records = super.multiGetFromMemory(keys, byteLimit);
                if (records != null) {
                    records.replaceAll(WrongValidation::withVersionAsRevision);
                }
                return records;
            }
        });
    }

    private static @Nullable StoredRecord withVersionAsRevision(@Nullable StoredRecord record) {
        return record == null
                ? null
                : new StoredRecord(
                        record.key(), record.value(), record.createRevision(), record.version(), record.version());
    }

    /** A replica compares the revisions first, and only a get of a changed key goes on to the barrier. */
    static RingKvClient beforeBarrier(RingKvClient real) {
        Map<Bytes, KeyValue> known = new ConcurrentHashMap<>();
        return new ForwardingClient(real) {
            @Override
            public CompletableFuture<GetResult> get(Bytes key, ReadOptions options) {
                return real.get(key, options.withConsistency(Consistency.STALE))
                        .thenCompose(early -> early.entry()
                                        .filter(entry -> entry.equals(known.get(key)))
                                        .isPresent()
                                ? CompletableFuture.completedFuture(early)
                                : real.get(key, options))
                        .thenApply(result -> {
                            result.entry().ifPresent(entry -> known.put(key, entry));
                            return result;
                        });
            }
        };
    }
}
