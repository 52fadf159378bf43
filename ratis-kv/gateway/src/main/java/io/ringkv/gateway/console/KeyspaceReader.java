package io.ringkv.gateway.console;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.gateway.http.Request;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a keyspace for the console. Shards serve keyspaces only to admins and members, so it checks the user's rights
 * itself.
 */
final class KeyspaceReader {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** A large value, with its copies as text and JSON. */
    private static final int REPLY_BYTES = 8 << 20;

    private final Request request;
    private final KeyspaceCalls keyspace;

    /** @param member has all rights */
    KeyspaceReader(Request request, RingKvClient member, String name) {
        this.request = request;
        this.keyspace = new KeyspaceCalls(ShardCalls.of(member), KeyspaceMessages.checkName(name), TIMEOUT);
        request.memory().need(REPLY_BYTES);
    }

    CompletableFuture<KeyListing.Page> keys(Bytes prefix, Bytes start) {
        Bytes end = KeyListing.endOf(prefix);
        requireRead(prefix, end);
        return read(start, end, true).thenCompose(page -> {
            Bytes next = Bytes.wrap(page.getNext().toByteArray());
            // A page ends after some records, even if none of them is a current key.
            return page.getEntriesCount() == 0 && !next.isEmpty()
                    ? keys(prefix, next)
                    : CompletableFuture.completedFuture(new KeyListing.Page(
                            page.getEntriesList().stream()
                                    .map(KeyspaceReader::row)
                                    .toList(),
                            !next.isEmpty()));
        });
    }

    static KeyListing.Row row(Entry entry) {
        return new KeyListing.Row(Bytes.wrap(entry.getKey().toByteArray()), entry.getModRevision(), entry.getVersion());
    }

    CompletableFuture<Optional<Entry>> entry(Bytes key) {
        requireRead(key, key.successor());
        return read(key, key.successor(), false).thenApply(KeyspaceReader::first);
    }

    /** The lease of a key, as keyspace.proto describes it. */
    CompletableFuture<Optional<Entry>> leaseOf(Entry key) {
        return key.getLease().isEmpty()
                ? CompletableFuture.completedFuture(Optional.empty())
                : keyspace.read(KeyspaceReadOp.newBuilder()
                                .setLease(KeyspaceReadOp.Lease.newBuilder()
                                        .setId(KeyspaceMessages.leaseId(key.getLease()))))
                        .thenApply(KeyspaceReader::first);
    }

    private static Optional<Entry> first(KeyspacePage page) {
        return page.getEntriesList().stream().findFirst();
    }

    private void requireRead(Bytes start, Bytes end) {
        request.login()
                .require(
                        "HTTP GET " + request.path(),
                        rights -> {
                            Rights inside = rights.inKeyspace(keyspace.name());
                            return inside != null && inside.mayReadRange(start.toByteArray(), end.toByteArray());
                        },
                        "the right to read these keys in keyspace " + keyspace.name());
    }

    private CompletableFuture<KeyspacePage> read(Bytes start, Bytes end, boolean keysOnly) {
        return keyspace.read(KeyspaceReadOp.newBuilder()
                .setRange(KeyspaceReadOp.Range.newBuilder()
                        .setSpan(KeyspaceMessages.span(bound(start), bound(end)))
                        .setLimit(KeyListing.ROWS + 1)
                        .setKeysOnly(keysOnly)));
    }

    private static ByteString bound(Bytes key) {
        return key.isEmpty() ? KeyspaceMessages.ZERO : ByteString.copyFrom(key.asByteBuffer());
    }
}
