package io.ringkv.testing.compat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands still print every JSON field that the latest release printed, with the same type and exit code. */
final class JsonOutputIT {
    @Test
    void keepsEveryField(@TempDir Path directory) throws IOException {
        Set<String> current = JsonFields.collect(directory);

        Removals.assertRestIsPresent("json-fields.txt", current);
        Samples.assertCoverAllCommands(
                current.stream().filter(line -> line.endsWith(" | stdout $")).toList());
    }
}
