package io.ringkv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.Span;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OpenDeletionsTest {
    private static final AuditLog.Event ANN = new AuditLog.Event("delete", "ann", "", "", "", "", "");
    private static final Span RANGE = Span.ofPrefix(ByteString.copyFromUtf8("a"));

    private final Path directory;
    private final OpenDeletions deletions;
    private long nanos;

    OpenDeletionsTest(@TempDir Path directory) {
        this.directory = directory;
        this.deletions = new OpenDeletions(
                new AuditLog(directory, 1 << 20, Runnable::run, InstantSource.fixed(Instant.EPOCH), () -> nanos),
                () -> nanos);
    }

    @Test
    void theStepsOfADeletionBecomeOneEntryWhereTheClientAsksForIt() throws IOException {
        deletions.step(ANN, 1, RANGE, OptionalLong.of(4), "1@5");
        deletions.step(ANN, 1, RANGE, OptionalLong.of(3), "2@9");
        deletions.step(ANN, 2, RANGE, OptionalLong.of(3), "2@10");

        assertThat(deletions.end("bob", 1, 0)).isFalse();
        assertThat(deletions.end("ann", 1, 20)).isTrue();
        assertThat(deletions.end("ann", 1, 20)).isFalse();
        assertThat(deletions.end("ann", 2, 0)).isTrue();
        deletions.logAll();
        assertThat(lines())
                .singleElement()
                .asString()
                .contains("delete 20 keys with id rkv1_0000000000000001 from 'a' to 'b'", "OK");
    }

    @Test
    void theStepsOfAClientThatHasDiedAreLoggedOnceEach() throws IOException {
        deletions.step(ANN, 1, RANGE, OptionalLong.of(4), "1@5");
        deletions.step(ANN, 1, RANGE, OptionalLong.of(4), "1@5");
        deletions.step(ANN, 1, RANGE, OptionalLong.of(3), "1@6");
        deletions.step(ANN, 2, RANGE, OptionalLong.empty(), "");
        nanos += OpenDeletions.SILENCE_NANOS;
        deletions.step(ANN, 3, RANGE, OptionalLong.of(1), "1@7");
        nanos++;
        deletions.logAbandoned();

        assertThat(lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("delete 7 keys", "INCOMPLETE"),
                        line -> assertThat(line).contains("delete the keys", "OUTCOME_UNKNOWN"));
    }

    private List<String> lines() throws IOException {
        return Files.readAllLines(directory.resolve(AuditLog.NAME));
    }
}
