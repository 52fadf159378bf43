package io.ringkv.app;

import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.command.SabotageNames;
import io.ringkv.lab.nemesis.Delivery;
import io.ringkv.lab.sabotage.DelayingParts;
import io.ringkv.lab.sabotage.Sabotage;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.Settings;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.server.main.ServerSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code lab server}: a server in which one thing is wrong, or whom instructions reach late. For clusters of the lab. */
@Command(
        name = "server",
        hidden = true,
        description = "Run a KV server in which one thing is wrong, or whom instructions reach late. Never with data.",
        footer = {"", "Example:", "  ringkv lab server --sabotage no-barrier --data /tmp/s1 --join 127.0.0.1:8400"})
public final class LabServerCommand extends ProcessCommand {
    @Option(names = "--sabotage", paramLabel = "NAME", description = "See ringkv lab sabotages.")
    private String sabotage = "";

    @Option(
            names = "--delivery",
            paramLabel = "FILE",
            description = "Says how instructions arrive; see scripts/cluster --help, deliver.")
    private @Nullable Path delivery;

    @Override
    protected Settings settings() {
        return ServerSettings.all();
    }

    @Override
    protected RunningProcess start(Config config) {
        Sabotage wrong = sabotage.isEmpty() ? null : SabotageNames.of(sabotage);
        Map<String, String> texts = new LinkedHashMap<>();
        for (Setting<?> setting : config.settings().all()) {
            texts.put(setting.key(), config.text(setting));
        }
        texts.putAll(wrong == null ? Map.of() : wrong.settings());
        ServerConfig changed =
                ServerConfig.of(new ConfigLoader(config.settings()).flags(texts).load());
        ServerParts parts = wrong == null ? ServerParts.STANDARD : wrong.server(changed.label());
        Path file = delivery;
        ServerProcess server =
                ServerProcess.start(changed, file == null ? parts : new DelayingParts(parts, () -> read(file)));
        return new RunningProcess() {
            @Override
            public String description() {
                return "server " + server.label() + " of the lab"
                        + (wrong == null ? "" : ", sabotaged (" + wrong + "),") + " listens on "
                        + server.addresses().client();
            }

            @Override
            public CompletableFuture<RingKvException> failure() {
                return server.failure();
            }

            @Override
            public void close() {
                server.close();
            }
        };
    }

    private static Delivery read(Path file) {
        try {
            return Delivery.valueOf(Files.readString(file).strip().toUpperCase(Locale.ROOT));
        } catch (NoSuchFileException neverTold) {
            return Delivery.PROMPT;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
