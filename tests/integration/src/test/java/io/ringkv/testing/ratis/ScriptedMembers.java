package io.ringkv.testing.ratis;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * Creates the {@link ScriptedMember}s of a test class, and closes them together. A restart opens a copy of the member's
 * files, which is what a killed process leaves.
 */
final class ScriptedMembers implements AutoCloseable {
    /** Longer than any test. */
    private static final TimeDuration NEVER = TimeDuration.valueOf(1, TimeUnit.HOURS);

    private final Path directory;
    private final List<ScriptedMember> members = new ArrayList<>();

    ScriptedMembers(Path directory) {
        this.directory = directory;
    }

    /** A member with an empty log. Without voters, it waits to be added by a leader. */
    ScriptedMember create(String voters) throws IOException {
        return create(voters, properties -> {});
    }

    ScriptedMember create(String voters, Consumer<RaftProperties> change) throws IOException {
        RaftProperties properties = properties();
        RaftServerConfigKeys.setStorageDir(
                properties, List.of(newStorageDirectory().toFile()));
        change.accept(properties);
        return add(new ScriptedMember(RaftGroupId.randomId(), voters, properties, null));
    }

    /**
     * Copies the {@linkplain ScriptedMember#files files} of an idle member, and returns the directory of the copies.
     */
    Path copyFiles(ScriptedMember member) throws IOException {
        // Ratis registers metrics by group and member, so each copy is another group.
        Path copy = Files.createDirectories(newStorageDirectory()
                .resolve(RaftGroupId.randomId().getUuid().toString())
                .resolve("current"));
        try (Stream<Path> files = Files.list(member.files())) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        return copy;
    }

    /** Starts a member on the result of {@link #copyFiles}. */
    ScriptedMember open(Path files) throws IOException {
        return open(files, null);
    }

    /** @param snapshotEnd the last entry of the member's snapshot, if it has one */
    ScriptedMember open(Path files, @Nullable TermIndex snapshotEnd) throws IOException {
        File group = files.toFile().getParentFile();
        RaftProperties properties = properties();
        RaftServerConfigKeys.setStorageDir(properties, List.of(group.getParentFile()));
        return add(new ScriptedMember(
                RaftGroupId.valueOf(UUID.fromString(group.getName())), null, properties, snapshotEnd));
    }

    private ScriptedMember add(ScriptedMember member) {
        members.add(member);
        return member;
    }

    private Path newStorageDirectory() throws IOException {
        return Files.createTempDirectory(directory, "member");
    }

    static RaftProperties properties() {
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, NEVER);
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, NEVER);
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, NEVER);
        RaftServerConfigKeys.setCloseThreshold(properties, NEVER);
        // These two are as in RingKV. Appends run on the calling thread, and the commit index is not logged.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        // The defaults take 8 MB of direct memory and 4 MB of disk per replica.
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf("128KB"));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("256KB"));
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("16KB"));
        return properties;
    }

    @Override
    public void close() {
        CompletableFuture.allOf(members.stream()
                        .map(member -> CompletableFuture.runAsync(member::close, task -> new Thread(task).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }
}
