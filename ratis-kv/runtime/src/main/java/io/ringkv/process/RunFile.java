package io.ringkv.process;

import io.ringkv.common.file.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Writes {@code run.json} in the data directory, from which scripts read the process id and the actual ports. The file
 * is deleted on shutdown.
 */
public final class RunFile implements AutoCloseable {

    private static final String NAME = "run.json";

    private final Path path;

    private RunFile(Path path) {
        this.path = path;
    }

    /**
     * Writes the file.
     *
     * @param kind the key of the id: {@code server} or {@code manager}
     * @param more the addresses of further ports, by name
     */
    public static RunFile write(
            Path directory, String kind, String id, ProcessAddresses addresses, Map<String, String> more)
            throws IOException {
        StringBuilder further = new StringBuilder();
        more.forEach((name, address) -> further.append("\",\"" + name + "\":\"" + address));
        String text = "{\"pid\":" + ProcessHandle.current().pid() + ",\"" + kind + "\":\"" + id + "\",\"client\":\""
                + addresses.client() + "\",\"peer\":\"" + addresses.peer() + "\",\"raft\":\"" + addresses.raft()
                + further + "\"}\n";
        Path path = directory.resolve(NAME);
        DurableFiles.replace(path, text.getBytes(StandardCharsets.UTF_8));
        return new RunFile(path);
    }

    @Override
    public void close() throws IOException {
        Files.deleteIfExists(path);
    }
}
