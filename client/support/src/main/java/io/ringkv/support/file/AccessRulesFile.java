package io.ringkv.support.file;

import com.google.common.primitives.Bytes;
import io.ringkv.common.file.Checksums;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.support.KeyspaceRules;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * The format of the file in which a server or manager keeps the access rules.
 *
 * <pre>
 * magic   8 bytes  "RKVRULES"
 * format  4 bytes  1
 * body             message AccessRules
 * crc32c  4 bytes  of all bytes before
 * </pre>
 *
 * <p>Rules above {@link KeyspaceRules#WHOLE_BYTES_MAX} have format 2, to which changes are appended. Its header is
 * followed by records of a length (4 bytes), a message AccessDelta and the crc32c of both. The first has all rules.
 */
public final class AccessRulesFile {
    /** Its name in the data directory. */
    public static final String NAME = "access-rules";

    private static final byte[] HEADER = "RKVRULES\0\0\0\1".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] APPENDABLE_HEADER = "RKVRULES\0\0\0\2".getBytes(StandardCharsets.US_ASCII);

    private AccessRulesFile() {}

    /** Encodes a file to which {@link #record}s may be appended. */
    public static byte[] encodeAppendable(AccessRules rules) {
        return Bytes.concat(
                APPENDABLE_HEADER,
                record(AccessDelta.newBuilder().setRules(rules).build()));
    }

    public static byte[] record(AccessDelta delta) {
        byte[] body = delta.toByteArray();
        ByteBuffer bytes = ByteBuffer.allocate(body.length + 2 * Integer.BYTES)
                .putInt(body.length)
                .put(body);
        return bytes.putInt(Checksums.crc32c(bytes.array(), bytes.position())).array();
    }

    /** An unfinished record counts as damage, because it cannot be told from one that was confirmed. */
    private static AccessRules readRecords(ByteBuffer file) throws IOException {
        Map<String, AccessRules> parts = new TreeMap<>();
        AccessDelta delta;
        do {
            int length = file.remaining() < Integer.BYTES ? -1 : file.getInt(file.position());
            if (length < 0 || length > file.remaining() - 2 * Integer.BYTES) {
                throw damaged();
            }
            byte[] record = new byte[Integer.BYTES + length];
            if (file.get(record).getInt() != Checksums.crc32c(record, record.length)) {
                throw damaged();
            }
            delta = AccessDelta.parser().parseFrom(record, Integer.BYTES, length);
            delta.getKeyspacesList().forEach(parts::remove);
            parts.putAll(KeyspaceRules.parts(delta.getRules()));
        } while (file.hasRemaining());
        return KeyspaceRules.withParts(delta.getRules(), parts.values());
    }

    private static IOException damaged() {
        return new IOException("the file " + NAME + " is damaged or has an unknown format");
    }

    public static byte[] encode(AccessRules rules) {
        byte[] body = rules.toByteArray();
        ByteBuffer bytes = ByteBuffer.allocate(HEADER.length + body.length + Integer.BYTES)
                .put(HEADER)
                .put(body);
        return bytes.putInt(Checksums.crc32c(bytes.array(), bytes.position())).array();
    }

    /**
     * Reads the rules in a data directory.
     *
     * @throws IOException if the file is missing, damaged or of another format
     */
    public static AccessRules read(Path dataDirectory) throws IOException {
        byte[] bytes = Files.readAllBytes(dataDirectory.resolve(NAME));
        if (Arrays.mismatch(bytes, APPENDABLE_HEADER) == APPENDABLE_HEADER.length) {
            return readRecords(ByteBuffer.wrap(bytes).position(APPENDABLE_HEADER.length));
        }
        int end = bytes.length - Integer.BYTES;
        if (end < HEADER.length
                || !Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length)
                || ByteBuffer.wrap(bytes).getInt(end) != Checksums.crc32c(bytes, end)) {
            throw damaged();
        }
        return AccessRules.parser().parseFrom(bytes, HEADER.length, end - HEADER.length);
    }
}
