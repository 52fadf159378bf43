package io.ringkv.client.backup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/** Receives the files of a backup. */
interface BackupTarget {
    /** Writes the content of one file. */
    @FunctionalInterface
    interface Content<T> {
        T writeTo(WritableByteChannel channel) throws IOException;
    }

    /** Adds a file. Several threads may call it. */
    <T> T add(String name, Content<T> content);

    default void add(String name, byte[] bytes) {
        add(name, channel -> {
            BackupFiles.write(channel, ByteBuffer.wrap(bytes));
            return bytes;
        });
    }

    /** Adds the manifest, which completes the backup. */
    void commit(Manifest manifest);
}
