package io.ringkv.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.cli.backup.BackupInput;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupVerifyCommandTest {
    @Test
    void keepsItsDataUnderTmpdir(@TempDir Path directory) {
        String absent = directory.resolve("absent").toString();

        assertThat(BackupInput.temporaryDirectory(Map.of("TMPDIR", directory.toString())))
                .hasParentRaw(directory);
        assertThatThrownBy(() -> BackupInput.temporaryDirectory(Map.of("TMPDIR", absent)))
                .hasMessageContaining("Cannot create a directory in " + absent);
    }
}
