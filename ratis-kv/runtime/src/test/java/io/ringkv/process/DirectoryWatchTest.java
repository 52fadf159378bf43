package io.ringkv.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.file.DirectoryLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryWatchTest {
    @TempDir
    private Path root;

    private Path data;
    private DirectoryLock lock;
    private DirectoryWatch watch;

    @BeforeEach
    void start() throws IOException {
        data = root.resolve("data");
        Files.createDirectories(data.resolve("raft"));
        lock = DirectoryLock.take(data);
        watch = new DirectoryWatch(data);
    }

    @AfterEach
    void unlock() throws IOException {
        lock.close();
    }

    private void assertLost(String reason) {
        assertThat(watch.check()).hasMessageContainingAll("DATA_DIRECTORY_LOST", data.toString(), reason);
    }

    private Path copy() throws IOException {
        Path copy = root.resolve("copy");
        Files.createDirectories(copy.resolve("raft"));
        Files.copy(data.resolve("lock"), copy.resolve("lock"), StandardCopyOption.COPY_ATTRIBUTES);
        return copy;
    }

    @Test
    void allowsNewFilesAndBackups() throws IOException {
        Files.createDirectories(data.resolve("raft/group"));
        Files.createLink(root.resolve("backup"), data.resolve("lock"));
        copy();

        assertThat(watch.check()).isNull();
    }

    @Test
    void noticesADeletion() throws IOException {
        DurableFiles.deleteTree(data);
        assertLost("no longer exists");

        Files.createFile(data);
        assertThat(watch.check()).isNotNull();
    }

    @Test
    void noticesThatTheLogsWereDeleted() throws IOException {
        Files.delete(data.resolve("raft"));

        assertLost("\"raft\" in it is missing");
    }

    @Test
    void noticesAMoveAndACopyInItsPlace() throws IOException {
        Path copy = copy();
        Files.move(data, root.resolve("moved"));
        assertLost("no longer exists");

        Files.move(copy, data);
        assertLost("was replaced");
    }

    @Test
    void noticesAnOlderCopyThatIsWrittenOverItsFiles() throws IOException {
        Files.setLastModifiedTime(data.resolve("lock"), FileTime.fromMillis(1_000));

        assertLost("was replaced");
    }

    @Test
    void noticesASymbolicLinkThatIsPointedElsewhere() throws IOException {
        Path link = Files.createSymbolicLink(root.resolve("link"), data);
        DirectoryWatch linked = new DirectoryWatch(link);
        Files.delete(link);
        Files.createSymbolicLink(link, copy());

        assertThat(linked.check()).hasMessageContaining("was replaced");
    }
}
