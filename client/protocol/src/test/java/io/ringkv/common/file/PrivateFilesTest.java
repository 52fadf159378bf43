package io.ringkv.common.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PrivateFilesTest {
    @Test
    void createsMissingParentsForTheirOwnerAlone(@TempDir Path directory) throws IOException {
        PrivateFiles.createDirectories(directory.resolve("a/b"));

        assertThat(modeOf(directory.resolve("a"))).isEqualTo("rwx------");
        assertThat(modeOf(directory.resolve("a/b"))).isEqualTo("rwx------");
    }

    @Test
    void newFileIsPrivateEvenIfAKilledWriterLeftAnOpenOne(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("cursor");
        Path left = Files.writeString(DurableFiles.temporary(file), "left over");
        Files.setPosixFilePermissions(left, PosixFilePermissions.fromString("rw-rw-rw-"));

        PrivateFiles.replace(file, new byte[] {1});

        assertThat(file).hasBinaryContent(new byte[] {1});
        assertThat(modeOf(file)).isEqualTo("rw-------");
    }

    @ParameterizedTest
    @ValueSource(strings = {"r--------", "r--r-----", "rw-r-----", "rw-rw-r--"})
    void replacedFileKeepsItsMode(String mode, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("cursor"), "old");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));

        PrivateFiles.replace(file, new byte[] {1});

        assertThat(file).hasBinaryContent(new byte[] {1});
        assertThat(modeOf(file)).isEqualTo(mode);
        assertThat(directory.toFile().list()).containsExactly("cursor");
    }

    private static String modeOf(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
