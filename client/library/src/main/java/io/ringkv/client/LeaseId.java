package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.TxnMessages;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Identifies a lease. Ids are never reused. The text form has 32 hexadecimal digits.
 *
 * @param token the position on the ring that determines the lease's shard
 * @param revision the revision at which that shard granted it
 */
public record LeaseId(Token token, long revision) {
    /**
     * Parses the text form.
     *
     * @throws RingKvException INVALID_ARGUMENT
     */
    public static LeaseId parse(String text) {
        if (!text.matches("[0-9a-fA-F]{32}")) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "A lease id has 32 hexadecimal digits, unlike \"" + text + "\"");
        }
        return of(ByteString.fromHex(text));
    }

    static LeaseId of(ByteString bytes) {
        ByteBuffer words = bytes.asReadOnlyByteBuffer();
        return new LeaseId(new Token(words.getLong()), words.getLong());
    }

    ByteString toBytes() {
        return TxnMessages.leaseId(token, revision);
    }

    @Override
    public String toString() {
        return HexFormat.of().formatHex(toBytes().toByteArray());
    }
}
