package io.ringkv.testing.cluster;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;

/** Kinds of files, by where they lie in the data directory of a server. */
enum ServerFile {
    CLOSED_LOG("raft/[^/]+/current/log_\\d+-\\d+"),
    OPEN_LOG("raft/[^/]+/current/log_inprogress_\\d+"),
    TERM_AND_VOTE("raft/[^/]+/current/raft-meta"),
    ACK_STATE("raft/[^/]+/promises"),
    CONFIGURATION("raft/[^/]+/current/raft-meta.conf"),
    CONFIGURATION_COPY("raft/[^/]+/configuration"),
    FIRST_VOTERS("raft/[^/]+/first-voters"),
    SNAPSHOT("raft/[^/]+/sm/snapshot\\.\\d+_\\d+"),
    STORE("store/[^/]+/engine/store-.*"),
    MANIFEST("store/[^/]+/engine/manifest"),
    LEDGER("ledger"),
    IDENTITY("identity.*"),
    SHARD_MAP("shard-map");

    private static final int BLOCK_BYTES = 4096;

    private final Pattern path;

    ServerFile(String path) {
        this.path = Pattern.compile(path);
    }

    /** In the order of their names. Files may come and go meanwhile. */
    List<Path> filesIn(Path data) throws IOException {
        List<Path> found = new ArrayList<>();
        collect(data, data, found);
        Collections.sort(found);
        return found;
    }

    private void collect(Path data, Path directory, List<Path> found) throws IOException {
        try (var entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                if (Files.isDirectory(entry)) {
                    collect(data, entry, found);
                } else if (path.matcher(data.relativize(entry).toString()).matches()) {
                    found.add(entry);
                }
            }
        } catch (java.nio.file.NoSuchFileException e) {
            // A directory that has gone holds nothing.
            return;
        }
    }

    /**
     * Turns one bit, in place, where the file holds something: logs and stores are longer than their contents, and a
     * bit that is turned in a hole proves nothing.
     */
    static void flip(Path file, SplittableRandom random) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        List<Integer> used = new ArrayList<>();
        for (int block = 0; block < bytes.length; block += BLOCK_BYTES) {
            for (int at = block; at < Math.min(bytes.length, block + BLOCK_BYTES); at++) {
                if (bytes[at] != 0) {
                    used.add(block);
                    break;
                }
            }
        }
        if (used.isEmpty()) {
            return;
        }
        int block = used.get(random.nextInt(used.size()));
        int at = block + random.nextInt(Math.min(BLOCK_BYTES, bytes.length - block));
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            byte changed = (byte) (bytes[at] ^ (1 << random.nextInt(Byte.SIZE)));
            channel.write(ByteBuffer.wrap(new byte[] {changed}), at);
        }
    }
}
