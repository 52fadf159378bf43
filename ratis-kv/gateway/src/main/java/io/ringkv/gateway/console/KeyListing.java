package io.ringkv.gateway.console;

import io.ringkv.auth.rules.KeyRanges;
import io.ringkv.client.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One page of the keys with a prefix. With folders, all keys that continue alike up to their next slash make one row.
 * The listing skips the rest of a folder, so it needs at most one read for each row, however large the folders are.
 */
final class KeyListing {
    static final int ROWS = 50;

    /** A key with its revision and version; or a folder, for which both are 0. */
    record Row(Bytes key, long revision, long version) {
        boolean isFolder() {
            return revision == 0;
        }
    }

    record Page(List<Row> rows, boolean more) {}

    private final Bytes prefix;
    private final boolean hasFolders;
    private final Function<Bytes, CompletableFuture<Page>> keysFrom;
    private final List<Row> rows = new ArrayList<>();

    /** @param keysFrom reads some of the keys with the prefix, from a key on */
    KeyListing(Bytes prefix, boolean hasFolders, Function<Bytes, CompletableFuture<Page>> keysFrom) {
        this.prefix = prefix;
        this.hasFolders = hasFolders;
        this.keysFrom = keysFrom;
    }

    /** @param last the last row of the previous page; empty for the first page */
    CompletableFuture<Page> after(Bytes last) {
        Bytes start = folderOf(last).map(KeyListing::endOf).orElse(last.successor());
        return keysFrom.apply(start.compareTo(prefix) < 0 ? prefix : start).thenCompose(page -> {
            for (Row key : page.rows) {
                Row row = folderOf(key.key).map(folder -> new Row(folder, 0, 0)).orElse(key);
                if (rows.isEmpty() || !rows.get(rows.size() - 1).equals(row)) {
                    rows.add(row);
                }
            }
            return rows.size() <= ROWS && page.more && !page.rows.isEmpty()
                    ? after(rows.get(rows.size() - 1).key)
                    : CompletableFuture.completedFuture(
                            new Page(rows.stream().limit(ROWS).toList(), rows.size() > ROWS));
        });
    }

    private Optional<Bytes> folderOf(Bytes key) {
        for (int at = prefix.size(); hasFolders && at < key.size(); at++) {
            if (key.at(at) == '/') {
                return Optional.of(Bytes.wrap(Arrays.copyOf(key.toByteArray(), at + 1)));
            }
        }
        return Optional.empty();
    }

    /** The first key above all with this prefix; empty if there is none. */
    static Bytes endOf(Bytes prefix) {
        return Bytes.wrap(KeyRanges.after(prefix.toByteArray()));
    }
}
