package io.ringkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Text is shown as text, and stored data cannot control a terminal. */
final class TerminalOutputTest {
    private static final String CONTROLS = "a\u001b[31m\u0007\r\u007f\u009b\u202ez";
    private static final String RAW_CONTROL = "[\\p{Cc}\\u202e&&[^\\n\\t]]";

    private final MemoryClient client = new MemoryClient();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "get k",
                "get k -o raw",
                "get k -o json",
                "mget k",
                "mget k -o raw",
                "scan",
                "scan -o raw",
                "scan -o raw --keys-only",
                "scan -o json",
                "scan -o jsonl",
                "export",
                "export --format tsv",
                "cas k v --if-absent"
            })
    void storedControlCharactersAreEscaped(String command) {
        client.put(Bytes.utf8("k"), Bytes.utf8(CONTROLS)).join();
        client.put(Bytes.utf8(CONTROLS), Bytes.utf8("v")).join();

        CommandRun run = CommandRun.onTerminal(client, command.split(" ", -1));

        assertThat(run.out() + run.err()).contains("[31m").doesNotContainPattern(RAW_CONTROL);
    }

    @Test
    void argumentsInErrorsAreEscaped() {
        for (List<String> words : List.of(
                List.of("get", CONTROLS),
                List.of("get", CONTROLS, "-o", "json"),
                List.of("get", CONTROLS, "--base64", "-v"),
                List.of("batch", CONTROLS),
                List.of(CONTROLS))) {
            assertThat(CommandRun.of(client, words.toArray(String[]::new)).err())
                    .contains("[31m")
                    .doesNotContainPattern(RAW_CONTROL);
        }
    }

    @Test
    void aTerminalShowsTextLinesAndBinaryBytes() {
        client.put(Bytes.utf8("text"), Bytes.utf8("gr\u00f6\u00dfe\n\t\ud83d\ude00\u009b"))
                .join();
        client.put(Bytes.utf8("binary"), Bytes.wrap(new byte[] {'a', -1, 0, 'b', -61}))
                .join();

        assertThat(CommandRun.onTerminal(client, "get", "text").out())
                .isEqualTo("gr\u00f6\u00dfe\n\t\ud83d\ude00\\u009b\n");
        assertThat(CommandRun.onTerminal(client, "get", "binary").out()).isEqualTo("a\\xff\\x00b\\xc3\n");
    }

    @Test
    void aPipeGetsTheExactBytes() {
        client.put(Bytes.utf8("k"), Bytes.utf8(CONTROLS)).join();

        assertThat(CommandRun.of(client, "get", "k").out()).isEqualTo(CONTROLS + "\n");
        assertThat(CommandRun.of(client, "get", "k", "-o", "raw").out()).isEqualTo(CONTROLS);
    }

    @Test
    void theColoursOfACommandRemain() {
        assertThat(CommandRun.onTerminal(client, "status").out()).contains("\u001b[0m");
    }

    @Test
    void aMissingKeyIsNamedAsText() {
        String key = "gr\u00f6\u00dfe/".repeat(20);

        assertThat(CommandRun.of(client, "get", key).err()).contains("The key \"" + key + "\" does not exist");
    }
}
