package io.ringkv.app;

import io.ringkv.cli.Console;
import io.ringkv.cli.Main;
import io.ringkv.cli.RingKvTask;
import io.ringkv.cli.Words;
import io.ringkv.cli.bench.CommandScript;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv dev}, which runs a whole cluster in this process and offers a prompt. */
@Command(
        name = "dev",
        description = {
            "Run three managers and three servers in this process, with a prompt for ringkv commands.",
            "Commands from a pipe run until one fails, as with --exec.",
            "Unless --data is given, data is kept in a temporary directory that is deleted on exit."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv dev",
            "  ringkv dev --exec \"put hello world; get hello; status\"",
            "  ringkv dev --data /tmp/my-ring --shards 12"
        })
public final class DevCommand extends RingKvTask {
    @Option(
            names = "--servers",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of KV servers. Default: 3.")
    private int servers = 3;

    @Option(
            names = "--managers",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of managers: 1, 3 or 5. Default: 3.")
    private int managers = 3;

    @Option(
            names = "--shards",
            paramLabel = "N",
            defaultValue = "0",
            description = "Number of shards. Default: two per server.")
    private int shards;

    @Option(names = "--data", paramLabel = "DIR", description = "Keep the data in this directory.")
    private @Nullable Path data;

    @Option(
            names = "--exec",
            paramLabel = "COMMANDS",
            description = "Run these semicolon-separated commands and exit. Stops at the first command that "
                    + "fails, and exits with its code.")
    private @Nullable String commands;

    @Override
    protected int run(Console console) throws IOException {
        Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
        if (data == null && !Files.isWritable(temporary)) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                    .sentence("The temporary directory " + temporary + " is not writable")
                    .advice("Name a writable directory with --data or TMPDIR")
                    .build();
        }
        EmbeddedClusterOptions options =
                EmbeddedClusterOptions.ofServers(servers).withManagers(managers).withShards(shards);
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(data == null ? options : options.withDirectory(data.toAbsolutePath()))) {
            CommandLine line = Main.commandLine(context().withClient(cluster.client()));
            CommandScript script = new CommandScript(line, console::warn);
            if (commands != null) {
                return script.run(Words.ofCommands(commands));
            }
            console.say("Cluster of " + servers + " servers and " + managers
                    + " managers is ready. To use it from another terminal, run");
            console.say("  export RINGKV_ENDPOINTS=" + cluster.endpoints());
            console.say("Type help, any ringkv command, or exit.");
            return context().inTerminal() && context().outTerminal()
                    ? prompt(script)
                    : script.runLines(
                            new BufferedReader(new InputStreamReader(context().in(), StandardCharsets.UTF_8)));
        }
    }

    /** Runs the interactive prompt, which continues after a command fails. */
    private static int prompt(CommandScript script) throws IOException {
        try (Terminal terminal = TerminalBuilder.builder().system(true).build()) {
            LineReader reader = LineReaderBuilder.builder()
                    .terminal(terminal)
                    .appName("ringkv")
                    // An exclamation mark in a value must not trigger history expansion.
                    .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                    .build();
            while (true) {
                String text;
                try {
                    text = reader.readLine("ringkv> ");
                } catch (UserInterruptException interrupted) {
                    continue;
                } catch (EndOfFileException end) {
                    return 0;
                }
                if (CommandScript.isEnd(text)) {
                    return 0;
                }
                int unusedExitCode = script.runLine(text);
            }
        }
    }
}
