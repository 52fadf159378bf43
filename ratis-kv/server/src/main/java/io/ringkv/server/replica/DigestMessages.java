package io.ringkv.server.replica;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.DigestAt;
import io.ringkv.shard.Digest;
import io.ringkv.store.engine.ReplicaDigests;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Converts digests to and from protobuf messages: sixteen bytes, the upper half first. */
public final class DigestMessages {
    private static final int BYTES = 2 * Long.BYTES;

    private DigestMessages() {}

    static DigestAt of(ReplicaDigests.At at) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES)
                .putLong(at.digest().high())
                .putLong(at.digest().low())
                .flip();
        return DigestAt.newBuilder()
                .setIndex(at.index())
                .setDigest(ByteString.copyFrom(bytes))
                .build();
    }

    /** Parses a message; returns null if it does not hold a digest. */
    public static ReplicaDigests.@Nullable At read(DigestAt message) {
        if (message.getDigest().size() != BYTES) {
            return null;
        }
        ByteBuffer bytes = message.getDigest().asReadOnlyByteBuffer();
        return new ReplicaDigests.At(message.getIndex(), new Digest(bytes.getLong(), bytes.getLong()));
    }
}
