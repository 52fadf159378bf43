package io.ringkv.raft.storage;

import io.ringkv.file.DurableFiles;
import io.ringkv.raft.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A second copy of the newest applied configuration of a group, with a checksum: CRC-32C, then the log entry that holds it.
 *
 * <p>Once the log is purged, Ratis' own file is the only place that says who the voters are. It has no checksum: with a changed
 * bit another server's vote would count, and without the file a member takes no part any more.
 *
 * <p>Written when Ratis has written its own; used before the group is opened.
 */
public final class ConfigurationCopy {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigurationCopy.class);
    private static final String NAME = "configuration";
    private static final int CRC_BYTES = 4;

    private final Path file;
    private final Path original;

    /**
     * Names it.
     *
     * @param group the directory of the group
     * @param original Ratis' own file
     */
    ConfigurationCopy(Path group, Path original) {
        this.file = group.resolve(NAME);
        this.original = original;
    }

    /** Notes a configuration that has been applied. */
    public void note(LogPosition position, RaftConfigurationProto configuration) throws IOException {
        byte[] entry = LogEntryProto.newBuilder()
                .setTerm(position.term())
                .setIndex(position.index())
                .setConfigurationEntry(configuration)
                .build()
                .toByteArray();
        LogEntryProto present = parse(read());
        // Applied again after each start. What came with a snapshot names no term: it was the leader's newest, and
        // perhaps never
        // committed.
        if (present == null || present.getTerm() == 0 || present.getIndex() < position.index()) {
            ByteBuffer out = ByteBuffer.allocate(CRC_BYTES + entry.length);
            out.putInt(checksum(entry)).put(entry);
            DurableFiles.replace(file, out.array());
        }
    }

    /** Puts Ratis' file right if it is missing or damaged. To be called while the group is not open. */
    public void mend() throws IOException {
        LogEntryProto copy = replacement();
        if (copy != null) {
            LOG.warn("event=configuration-mended file={} index={}", original, copy.getIndex());
            DurableFiles.replace(original, copy.toByteArray());
        }
    }

    /** What Ratis' file says, or will say once it is mended. Changes nothing. */
    LoggedConfiguration noted() throws IOException {
        LogEntryProto copy = replacement();
        return copy == null ? LoggedConfiguration.noted(original) : new LoggedConfiguration(copy);
    }

    /** The copy, if it is sound and Ratis' file is not; else null. */
    private @Nullable LogEntryProto replacement() throws IOException {
        LogEntryProto copy = parse(read());
        if (copy == null) {
            return null;
        }
        try {
            LogEntryProto present = parse(Files.readAllBytes(original));
            return present != null && isPlausible(present, copy) ? null : copy;
        } catch (NoSuchFileException e) {
            return copy;
        }
    }

    /** The same; or a newer one, when the process ended between the two writes. A damaged index alone makes none newer. */
    private static boolean isPlausible(LogEntryProto present, LogEntryProto copy) {
        boolean isEqual = present.getConfigurationEntry().equals(copy.getConfigurationEntry());
        return isEqual
                ? present.getIndex() == copy.getIndex() && present.getTerm() == copy.getTerm()
                : present.getIndex() > copy.getIndex();
    }

    /** The entry; null when there is none, or a damaged one. */
    private byte @Nullable [] read() throws IOException {
        byte[] bytes;
        try {
            bytes = Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            return null;
        }
        if (bytes.length < CRC_BYTES) {
            return null;
        }
        byte[] entry = new byte[bytes.length - CRC_BYTES];
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int crc = in.getInt();
        in.get(entry);
        return crc == checksum(entry) ? entry : null;
    }

    private static @Nullable LogEntryProto parse(byte @Nullable [] entry) {
        try {
            LogEntryProto parsed = entry == null ? null : LogEntryProto.parseFrom(entry);
            return parsed != null && parsed.hasConfigurationEntry() ? parsed : null;
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length);
        return (int) crc.getValue();
    }
}
