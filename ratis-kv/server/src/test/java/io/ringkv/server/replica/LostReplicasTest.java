package io.ringkv.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LostReplicasTest {
    private static final GroupId GROUP = new GroupId(new UUID(1, 2));

    /** The last directory may be that of a rebuild which had only begun. */
    @ParameterizedTest
    @CsvSource({"50, 3, 7", "3, 50, 7", "3, 7, 50"})
    void continuesFromTheQuarantinedDirectoryThatReachesFurthest(int first, int second, int third, @TempDir Path data)
            throws IOException {
        ReplicaPaths paths = new ReplicaPaths(data);
        LostReplicas lost = new LostReplicas(paths);
        assertThat(lost.remainsOf(GROUP)).isNull();
        for (int index : new int[] {first, second, third}) {
            Files.createFile(
                    Files.createDirectories(paths.nextQuarantined(GROUP).resolve("sm"))
                            .resolve("snapshot.1_" + index));
        }

        lost.inspect(GROUP);

        assertThat(lost.endOf(GROUP)).isEqualTo(new LogPosition(1, 50));
    }
}
