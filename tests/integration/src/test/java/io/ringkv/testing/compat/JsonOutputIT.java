package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands still print every JSON field that a release printed, with the same type and exit code. */
final class JsonOutputIT {
    @Test
    void keepsEveryField(@TempDir Path directory) throws IOException {
        Set<String> current = JsonFields.collect(directory);

        assertThat(Release.all()).isNotEmpty();
        for (Release release : Release.all()) {
            release.assertStillPresent("json-fields.txt", current);
        }
        Samples.assertCoverAllCommands(
                current.stream().filter(line -> line.endsWith(" | stdout $")).toList());
    }
}
