package io.ringkv.server.agent;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.Checksums;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.ShardMapMessages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the latest shard map on disk, so that a server that starts while no manager answers still knows the cluster.
 * The file is only a cache, and is ignored if it is missing or corrupt.
 *
 * <pre>
 * magic   8 bytes  "RKVSHMAP"
 * format  4 bytes  1
 * crc32c  4 bytes  of the body
 * body             message ShardMap
 * </pre>
 *
 * <p>Used by one thread.
 */
public final class ShardMapFile {
    private static final Logger LOG = LoggerFactory.getLogger(ShardMapFile.class);
    private static final byte[] MAGIC = {'R', 'K', 'V', 'S', 'H', 'M', 'A', 'P'};
    private static final int FORMAT = 1;
    private static final int HEADER_BYTES = MAGIC.length + 2 * Integer.BYTES;

    private final Path file;

    /** @param file need not exist */
    public ShardMapFile(Path file) {
        this.file = file;
    }

    /** The map that was stored last; empty if there is none that can be read. */
    public Optional<ShardMap> read() {
        try {
            return Optional.of(decode(Files.readAllBytes(file)));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException | RingKvException | IllegalArgumentException e) {
            LOG.warn("event=shard-map-file-unusable file={} reason=\"{}\"", file, e.getMessage());
            return Optional.empty();
        }
    }

    /**
     * Stores a map in the place of the one before.
     *
     * @throws IOException if the disk fails; then the one before is still there
     */
    public void write(ShardMap map) throws IOException {
        byte[] body = ShardMapMessages.toMessage(map).toByteArray();
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + body.length)
                .put(MAGIC)
                .putInt(FORMAT)
                .putInt(crc(body))
                .put(body);
        DurableFiles.replace(file, bytes.array());
    }

    /** Names the newer format of a file; null if it has none, or is damaged. */
    public static @Nullable String newerPart(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        if (bytes.length < HEADER_BYTES || !Arrays.equals(bytes, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            return null;
        }
        ByteBuffer header = ByteBuffer.wrap(bytes).position(MAGIC.length);
        int format = header.getInt();
        // The checksum does not cover the format, so an implausible number counts as damage.
        boolean isIntact = format <= Byte.MAX_VALUE
                && header.getInt() == crc(Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length));
        return isIntact && format > FORMAT ? "format " + format + " (known: " + FORMAT + ")" : null;
    }

    private static ShardMap decode(byte[] bytes) throws InvalidProtocolBufferException {
        if (bytes.length < HEADER_BYTES || !Arrays.equals(bytes, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            throw new IllegalArgumentException("it is not a shard map file");
        }
        ByteBuffer header = ByteBuffer.wrap(bytes).position(MAGIC.length);
        int format = header.getInt();
        int stored = header.getInt();
        byte[] body = Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length);
        if (format != FORMAT || stored != crc(body)) {
            throw new IllegalArgumentException(
                    "its format is " + format + " (known: " + FORMAT + ") or its checksum is wrong");
        }
        return ShardMapMessages.fromMessage(io.ringkv.rpc.ShardMap.parseFrom(body));
    }

    private static int crc(byte[] body) {
        return Checksums.crc32c(body, body.length);
    }
}
