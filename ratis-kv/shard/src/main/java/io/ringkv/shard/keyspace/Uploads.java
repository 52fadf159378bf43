package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceUpload;
import io.ringkv.shard.InternalKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Collects the parts of a message that is too large for one log entry. A stored part is its deadline and its data.
 *
 * <p>Invariant: only the last part has an effect that users see, and every part is deleted by its deadline.
 */
final class Uploads {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    private static final long KEEP_MILLIS = 120_000;

    /** A transaction is a little larger than the request that it comes from. */
    private static final int BYTES_MAX = KeyspaceMessages.LARGEST_REQUEST_BYTES + (1 << 20);

    private final Keyspace keyspace;

    Uploads(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    private static byte[] keyOf(KeyspaceUpload upload, int index) {
        return InternalKey.of(InternalKey.INTENT, 0, InternalKey.number(upload.getId()), InternalKey.number(index));
    }

    /** Stores a part unless it is the last, and returns whether it is. */
    boolean add(KeyspaceUpload upload) {
        KeyspaceRefusedException.unless(
                Feature.KEYSPACE_TENANTS.isActive(keyspace.changes.meta().level()), ErrorCode.INVALID_ARGUMENT);
        if (!upload.getLast()) {
            ByteBuffer part = ByteBuffer.allocate(Long.BYTES + upload.getData().size())
                    .putLong(keyspace.changes.now() + KEEP_MILLIS);
            upload.getData().copyTo(part);
            keyspace.set(keyOf(upload, upload.getIndex()), part.array());
        }
        return upload.getLast();
    }

    /** Returns the whole message, which the leader could not validate before it proposed the parts. */
    <T> T join(KeyspaceUpload last, Parser<T> parser, Consumer<T> validation) {
        ByteString whole = ByteString.EMPTY;
        for (int index = 0; index < last.getIndex(); index++) {
            byte[] part = keyspace.record(keyOf(last, index));
            if (part == null) {
                throw new KeyspaceRefusedException(ErrorCode.ABANDONED);
            }
            whole = whole.concat(UnsafeByteOperations.unsafeWrap(part, Long.BYTES, part.length - Long.BYTES));
            KeyspaceRefusedException.unless(whole.size() <= BYTES_MAX, ErrorCode.FRAME_TOO_LARGE);
        }
        keyspace.changes.countHeapBytes(whole.size());
        try {
            T message = parser.parseFrom(whole.concat(last.getData()));
            validation.accept(message);
            return message;
        } catch (IOException e) {
            throw new KeyspaceRefusedException(ErrorCode.INVALID_ARGUMENT);
        } catch (RingKvException e) {
            throw new KeyspaceRefusedException(e.code());
        }
    }

    /** Deletes the parts before their deadline. */
    void discard(KeyspaceUpload last) {
        for (int index = 0; index < last.getIndex(); index++) {
            keyspace.set(keyOf(last, index), null);
        }
    }

    /** Deletes a part if its deadline has passed, and returns whether it did. */
    boolean expire(byte[] key) {
        byte[] part = keyspace.record(key);
        boolean isDue = part != null && KeyspaceKeys.uploadDeadlineOf(part) < keyspace.changes.now();
        if (isDue) {
            keyspace.change(key, part, null);
        }
        return isDue;
    }
}
