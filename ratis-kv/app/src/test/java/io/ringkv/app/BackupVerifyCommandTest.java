package io.ringkv.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupVerifyCommandTest {
    @Test
    void keepsItsDataUnderTmpdir(@TempDir Path directory) {
        String absent = directory.resolve("absent").toString();

        assertThat(BackupVerifyCommand.temporaryDirectory(Map.of("TMPDIR", directory.toString())))
                .hasParentRaw(directory);
        assertThatThrownBy(() -> BackupVerifyCommand.temporaryDirectory(Map.of("TMPDIR", absent)))
                .hasMessageContaining("Cannot create a directory in " + absent);
    }
}
