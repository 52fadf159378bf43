package io.ringkv.store.salvage;

import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeySpan;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.expiry.ExpiryOperations;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.store.storage.table.KeyRange;

/** Where the records of one keyspace lie in its shard. */
record KeyspaceRanges(Token token) {
    KeyspaceKeys keys() {
        return new KeyspaceKeys(token);
    }

    KeyRange of(KeyRange inner) {
        return new KeyRange(keys().outer(inner.from()), keys().outer(inner.end()));
    }

    KeyRange of(KeySpan span) {
        byte[] start = InternalKey.data(span.getStart());
        if (span.getEnd().isEmpty()) {
            return of(KeyRange.of(start));
        }
        byte[] end = KeyspaceMessages.endOf(span);
        return of(new KeyRange(start, end == null ? InternalKey.dataEnd() : InternalKey.data(end)));
    }

    KeyRange userKeys() {
        return of(KeyRange.USER_KEYS);
    }

    KeyRange lease(long id) {
        return of(KeyRange.of(ExpiryOperations.keyOf(KeyspaceMessages.leaseBytes(id))));
    }
}
