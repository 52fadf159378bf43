package io.ringkv.manager.identity;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the file {@code advertised}: the id of a manager that has moved, and its client, peer and Raft address, one
 * per line. The identity file keeps the addresses of the bootstrap, because that record must be equal on all members.
 * Without this file, the manager merely has its addresses accepted again.
 */
public final class AdvertisedAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(AdvertisedAddresses.class);
    private static final String FILE = "advertised";

    private AdvertisedAddresses() {}

    /**
     * The addresses last accepted for this manager; those of its record if the file is missing, damaged or another's.
     */
    public static ProcessAddresses read(Path directory, ManagerRecord record) {
        Path file = directory.resolve(FILE);
        try {
            List<String> lines = Files.readAllLines(file, StandardCharsets.UTF_8);
            if (lines.size() == 4
                    && lines.get(0).equals(record.id().toString())
                    && lines.stream().skip(1).allMatch(line -> HostPort.parseOrNull(line) != null)) {
                return new ProcessAddresses(lines.get(1), lines.get(2), lines.get(3));
            }
        } catch (NoSuchFileException hasNeverMoved) {
            return ProcessAddresses.of(record);
        } catch (IOException e) {
            LOG.warn("event=addresses-unreadable file={} reason=\"{}\"", file, e.getMessage());
        }
        return ProcessAddresses.of(record);
    }

    /** Stores the addresses of the record. */
    public static void write(Path directory, ManagerRecord record) {
        Path file = directory.resolve(FILE);
        String text = String.join(
                "\n", record.id().toString(), record.clientAddress(), record.peerAddress(), record.raftAddress(), "");
        try {
            DurableFiles.replace(file, text.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn("event=addresses-not-stored file={} reason=\"{}\"", file, e.getMessage());
        }
    }
}
