package io.ringkv.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.storage.GroupDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is taken for a replica that has forgotten its term and vote. */
final class ReplicaRestartTest {
    private static final GroupId GROUP = new GroupId(UUID.fromString("71510f20-2a63-44b5-9bac-25c127c6525a"));
    private static final String WHOLE = "#Fri Nov 20 19:32:51 UTC 2026\nterm=3\nvotedFor=22da67174d04e715\n";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path storage;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path file;

    @BeforeEach
    void haveADirectory() throws IOException {
        Path current = storage.resolve(GROUP.value().toString()).resolve("current");
        file = Files.createDirectories(current).resolve("raft-meta");
    }

    @Test
    void aReplicaWithTermAndVoteIsComplete() throws IOException {
        Files.writeString(file, WHOLE);

        assertThat(found()).isEqualTo(RestartRules.Found.COMPLETE);
    }

    @Test
    void oneWithoutTheFileHasForgotten() throws IOException {
        assertThat(found()).isEqualTo(RestartRules.Found.NO_TERM_AND_VOTE);
    }

    @Test
    void oneWhoseFileIsDamagedHasForgottenToo() throws IOException {
        for (String damaged : new String[] {
            "",
            WHOLE.substring(0, 34),
            "term=3\n",
            "votedFor=22da67174d04e715\n",
            "term=x\nvotedFor=\n",
            "term=3\nvotedFor=\\u00"
        }) {
            Files.writeString(file, damaged);
            assertThat(found()).as(damaged).isEqualTo(RestartRules.Found.NO_TERM_AND_VOTE);
        }
        byte[] flipped = WHOLE.getBytes(StandardCharsets.UTF_8);
        flipped[3] |= (byte) 0x80;
        Files.write(file, flipped);
        assertThat(found()).isEqualTo(RestartRules.Found.NO_TERM_AND_VOTE);
    }

    /**
     * Guards against: the server was killed while it deleted a replica, and a store of gigabytes stays indefinitely.
     */
    @Test
    void knowsWhatIsLeftOfReplicasThatAreGone() throws IOException {
        ReplicaPaths paths = new ReplicaPaths(storage);
        Path store = Files.createDirectories(paths.store(GROUP));
        Path unfinished = Files.createDirectories(paths.raft().resolve(GroupDirectory.BEING_MADE + GROUP));
        Files.createDirectories(paths.stores().resolve("notes"));

        assertThat(paths.leftovers(List.of())).containsExactlyInAnyOrder(store, unfinished);
        assertThat(paths.leftovers(List.of(GROUP))).containsExactly(unfinished);
    }

    /** Guards against: after a power cut one damaged log keeps a server, and all its other replicas, from starting. */
    @Test
    void aDamagedLogIsALossOfItsReplicaOnly() throws IOException {
        Files.writeString(file, WHOLE);
        // An entry of five bytes, and a checksum that is not its own.
        Files.writeString(file.resolveSibling("log_0-5"), "RaftLog1\005hello\001\002\003\004");

        assertThat(ReplicaRestart.lossOf(GroupDirectory.of(storage, GROUP))).contains("log file log_0-5");
    }

    @Test
    void soIsOneThatCannotBeRead() throws IOException {
        Files.writeString(file, WHOLE);
        Files.createDirectory(file.resolveSibling("log_0-5")); // each attempt to read it is an error

        assertThat(ReplicaRestart.lossOf(GroupDirectory.of(storage, GROUP))).startsWith("its log cannot be read");
    }

    private RestartRules.Found found() throws IOException {
        return ReplicaRestart.inspect(GroupDirectory.of(storage, GROUP));
    }
}
