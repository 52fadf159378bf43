package io.ringkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class PrefixCommandsTest {
    private final MemoryClient client = new MemoryClient();

    @BeforeEach
    void fill() {
        List.of("a", "u/1", "u/2", "z")
                .forEach(key -> client.put(Bytes.utf8(key), Bytes.utf8("v")).join());
    }

    @ParameterizedTest
    @ValueSource(strings = {"u/ --prefix", "--prefix u/", "--prefix=u/", "--prefix -q u/", "--base64 --prefix dS8="})
    void aPrefixMayBeTheValueOfTheOptionOrTheArgument(String words) {
        assertThat(run("get " + words).out()).isEqualTo("u/1\tv\nu/2\tv\n");
        assertThat(run("scan " + words).out()).isEqualTo("u/1\tv\nu/2\tv\n");
        assertThat(run("count " + words).out()).isEqualTo("2\n");
    }

    @ParameterizedTest
    @CsvSource({"count, 4", "count u/, 2", "count none, 0", "count --start b --end u/2, 1"})
    void countsKeys(String command, int count) {
        assertThat(run(command).out()).isEqualTo(count + "\n");
        assertThat(run(command + " -o jsonl").out()).isEqualTo("{\"schema\":\"v1\",\"count\":" + count + "}\n");
    }

    @Test
    void aCountThatFailsPrintsNoNumber() {
        client.scanFailure = new RingKvException(ErrorCode.UNAVAILABLE, "No leader");

        assertThat(run("count").exitCode()).isEqualTo(5);
        assertThat(run("count").out()).isEmpty();
    }

    @Test
    void getListsAsScanDoesButReportsThatNothingMatches() {
        assertThat(run("get u/ --prefix --keys-only --limit 1").out()).isEqualTo("u/1\n");
        assertThat(run("get --prefix none").exitCode()).isEqualTo(3);
        assertThat(run("get --prefix none -o json").exitCode()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"get, 'KEY'", "get a --limit 1, need --prefix", "scan a --prefix b, Two prefixes"})
    void contradictionsAreUsageErrors(String command, String message) {
        CommandRun run = run(command);

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).startsWith("INVALID_ARGUMENT").contains(message);
    }

    private CommandRun run(String command) {
        return CommandRun.of(client, command.split(" ", -1));
    }
}
