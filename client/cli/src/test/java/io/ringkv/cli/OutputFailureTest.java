package io.ringkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** An export that is truncated by a full disk must not exit with code 0. */
final class OutputFailureTest {
    private static final String FULL = "No space left on device";
    private static final String CLOSED = "Broken pipe";

    private final MemoryClient client = new MemoryClient();

    @Test
    void aFullDiskIsAFailure() {
        client.put(Bytes.utf8("a"), Bytes.utf8("b")).join();

        for (String command : new String[] {"export", "scan", "version"}) {
            CommandRun run = run(FULL, command);
            assertThat(run.exitCode()).as(command).isEqualTo(74);
            assertThat(run.err()).as(command).contains("Standard output cannot be written: " + FULL);
        }
    }

    @Test
    void aClosedPipeEndsQuietly() {
        client.status = client.status.toBuilder().setComplete(true).build();
        client.put(Bytes.utf8("a"), Bytes.utf8("b")).join();

        for (String command : new String[] {"export", "scan", "version"}) {
            CommandRun run = run(CLOSED, command);
            assertThat(run.exitCode()).as(command).isZero();
            assertThat(run.err()).as(command).isEmpty();
        }
    }

    @Test
    void aClosedPipeChangesNoExitCode() {
        client.put(Bytes.utf8("a"), Bytes.utf8("b")).join();
        Map<String, Integer> expected =
                Map.of("status", 8, "status -o json", 8, "del x", 3, "mget x y", 3, "cas a c --if-absent -o json", 4);

        expected.forEach((command, exitCode) -> assertThat(
                        run(CLOSED, command.split(" ", -1)).exitCode())
                .as(command)
                .isEqualTo(exitCode));
    }

    @Test
    void aClosedPipeEndsAScanBeforeItsNextPage() {
        client.put(Bytes.utf8("a"), Bytes.utf8("b")).join();
        client.scanFailure = new RingKvException(ErrorCode.UNAVAILABLE, "The second page was requested");

        assertThat(run(CLOSED, "scan").exitCode()).isZero();
    }

    /** A closed pipe must not be reported as a disk failure where system messages are not in English. */
    @Test
    void aClosedPipeEndsQuietlyInAnyLanguage() {
        client.put(Bytes.utf8("a"), Bytes.utf8("b")).join();

        assertThat(CommandRun.writingTo(
                                failing("Tuber\u00eda rota"), client, Map.of("RINGKV_OUT_PIPE", "1"), "", "scan")
                        .exitCode())
                .isZero();
    }

    @Test
    void aClosedPipeHidesNoFailedImport() {
        client.writesLeft = 0;

        CommandRun run = run(CLOSED, "import", "-", "--format", "tsv");

        assertThat(run.exitCode()).isEqualTo(5);
        assertThat(run.err()).contains("UNAVAILABLE: Line 1 ");
    }

    private CommandRun run(String problem, String... arguments) {
        return CommandRun.writingTo(failing(problem), client, Map.of(), "a\tb\n", arguments);
    }

    private static OutputStream failing(String problem) {
        return new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException(problem);
            }
        };
    }
}
