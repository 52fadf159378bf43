package io.ringkv.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.node.NodeSettings;
import io.ringkv.process.config.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Keeps {@code docs/reference/settings.md} in sync with the code. {@code -Dringkv.regenerate=true} regenerates it. */
final class SettingsDocumentTest {
    private static final Path DOCUMENT = SourceTree.path("docs/reference/settings.md");

    /** A setting that no section selects is advanced, so the page cannot miss a new one. */
    private static final List<Section> SECTIONS = List.of(
            new Section("Node", "data|peers|join|label|zone|(listen|advertise)-.*|base-port|down-after|restart-grace"),
            new Section("New cluster", "initial\\.(shards|replication-factor|auto-split)|restore"),
            new Section("Other protocols", "http\\..*|(json|resp|etcd)\\.port|resp\\.databases|etcd\\.keyspace.*"),
            new Section("TLS", "key|tls\\.(hosts|(cert|key|ca)-file|mode|client-cert)|auth\\.mode"));

    private record Section(String title, String keyPattern) {}

    /** Markdown would take the star of a wildcard name for emphasis. */
    private static final Pattern MARKUP = Pattern.compile("[*|]");

    @Test
    void listsEverySettingAsItIs() throws IOException {
        String expected = render();
        if (Boolean.getBoolean("ringkv.regenerate")) {
            Files.writeString(DOCUMENT, expected);
        }

        assertThat(DOCUMENT)
                .as("run this test with -Dringkv.regenerate=true after changing a setting")
                .content()
                .isEqualTo(expected);
    }

    private static String render() {
        StringBuilder text = new StringBuilder("""
                # Settings

                These are the settings of a node; `SettingsDocumentTest` generates the page from the code. The key `etcd.port` of a
                [file](../operate/configure.md#settings) is also the flag `--etcd-port` and the variable `RINGKV_ETCD_PORT`. A change takes effect at the next start.
                The [settings of the whole cluster](../operate/configure.md#settings-of-the-cluster) change without a restart.
                """);
        List<Setting<?>> remaining = new ArrayList<>(NodeSettings.all().all());
        for (Section section : SECTIONS) {
            List<Setting<?>> selected = remaining.stream()
                    .filter(setting -> setting.key().matches(section.keyPattern()))
                    .toList();
            remaining.removeAll(selected);
            text.append("\n## ").append(section.title()).append('\n');
            table(text, selected, false);
        }
        text.append("""

                ## Advanced

                Most clusters need none of these. [server.yaml](../../conf/server.yaml) and [manager.yaml](../../conf/manager.yaml) have the
                full descriptions, the bounds, and the effects of values that are too small or too large.
                """);
        table(text, remaining, true);
        return text.toString();
    }

    private static void table(StringBuilder text, List<Setting<?>> settings, boolean isSummary) {
        text.append("\n| Setting | Default | Meaning |\n|---|---|---|\n");
        for (Setting<?> setting : settings) {
            String meaning = isSummary ? summary(setting) : setting.meaning();
            text.append("| `%s` | %s | %s |\n"
                    .formatted(
                            setting.key(),
                            defaultOf(setting),
                            MARKUP.matcher(meaning).replaceAll("\\\\$0")));
        }
    }

    /** The first sentence, and the one that says what a default of 0 means. */
    private static String summary(Setting<?> setting) {
        List<String> sentences = List.of(setting.meaning().split("(?<=\\.) "));
        return sentences.stream()
                .filter(sentence -> sentence.equals(sentences.get(0))
                        || (sentence.matches("(With 0|0 means).*")
                                && defaultOf(setting).startsWith("0")))
                .collect(Collectors.joining(" "));
    }

    private static <T> String defaultOf(Setting<T> setting) {
        return setting.type().format(setting.defaultValue());
    }
}
