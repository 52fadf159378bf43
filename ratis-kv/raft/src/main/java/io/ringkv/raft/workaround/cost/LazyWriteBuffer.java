package io.ringkv.raft.workaround.cost;

import static io.ringkv.raft.workaround.RatisInternals.field;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.ringkv.raft.workaround.RatisInternals;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a log a write buffer of which only the pages in use are resident. The buffer must hold the largest entry, and
 * {@code allocateDirect} touches all of it (Ratis: constructor of {@code SegmentedRaftLogWorker}).
 *
 * <p>Java has no API for anonymous mappings, so each buffer is a private mapping of one deleted temporary file. Writes
 * to such a mapping never reach the file. The file has no holes, because touching one on a full tmpfs would raise
 * SIGBUS.
 */
final class LazyWriteBuffer {
    private static final Logger LOG = LoggerFactory.getLogger(LazyWriteBuffer.class);
    private static final int BLOCK_BYTES = 64 << 10;

    private static final Field BUFFER = field(RatisInternals.LOG_WRITER.getType(), "writeBuffer");
    private static final Field STREAM = field(RatisInternals.LOG_WRITER.getType(), "out");
    private static final Field CHANNEL = field(STREAM.getType(), "out");
    private static final Field CHANNEL_BUFFER = field(CHANNEL.getType(), "writeBuffer");

    private static final LazyWriteBuffer OF_PROCESS = new LazyWriteBuffer();

    private @Nullable FileChannel zeros;
    private boolean hasFailed;

    private LazyWriteBuffer() {}

    /** Replaces the buffer of a log writer that has not been given an entry yet. Without a temporary file, it stays. */
    @SuppressWarnings("deprecation") // Ratis frees the buffer in the same way when the log closes
    static void install(Object writer) throws IllegalAccessException {
        ByteBuffer resident = (ByteBuffer) BUFFER.get(writer);
        ByteBuffer lazy = OF_PROCESS.map(resident.capacity());
        if (lazy == null) {
            return;
        }
        Object stream = STREAM.get(writer);
        if (stream != null) {
            CHANNEL_BUFFER.set(CHANNEL.get(stream), lazy);
        }
        BUFFER.set(writer, lazy);
        PlatformDependent.freeDirectBuffer(resident);
    }

    private synchronized @Nullable ByteBuffer map(int bytes) {
        try {
            FileChannel file = zeros;
            // An interrupt closes the channel.
            if (file == null || !file.isOpen()) {
                file = FileChannel.open(Files.createTempFile("ringkv-zeros", ""), READ, WRITE, DELETE_ON_CLOSE);
                zeros = file;
            }
            while (file.size() < bytes) {
                var unused = file.write(ByteBuffer.allocate(BLOCK_BYTES), file.size());
            }
            return file.map(FileChannel.MapMode.PRIVATE, 0, bytes);
        } catch (IOException e) {
            if (!hasFailed) {
                hasFailed = true;
                LOG.info("event=log-buffers-stay-resident cause=\"{}\"", e.toString());
            }
            return null;
        }
    }
}
