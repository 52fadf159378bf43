package io.ringkv.app;

import io.ringkv.cli.command.ConnectionOptions;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.node.RunningProcess;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.Settings;
import io.ringkv.raft.node.RatisVersion;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jline.utils.Signals;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/**
 * Base class of commands that run a server or manager until it is stopped. Every setting can be given as its own flag,
 * as {@code -D key=value}, in the environment, or in a file.
 *
 * <p>SIGTERM and SIGINT shut the process down gracefully, with exit code 0. A second signal halts it at once, with exit
 * code 130.
 */
public abstract class ProcessCommand extends RingKvTask {
    private static final int HALT_STATUS = 130;
    private static final long CLOCK_CHECK_MILLIS = 1_000;
    private static final int CLOSE_SECONDS_AFTER_FAILURE = 20;

    /** Variables of the launcher, of logging and of clients, which are no settings of a server. */
    static final Set<String> FOREIGN_VARIABLES = Set.of(
            "RINGKV_HOME",
            "RINGKV_CLASS_DATA",
            "RINGKV_HEAP",
            "RINGKV_MEMORY",
            "RINGKV_SMALL",
            "RINGKV_JIT",
            "RINGKV_JAVA_OPTS",
            "RINGKV_CLI_JAVA_OPTS",
            "RINGKV_IN_TERMINAL",
            "RINGKV_OUT_TERMINAL",
            "RINGKV_ERR_TERMINAL",
            "RINGKV_OUT_PIPE",
            "RINGKV_LOCK_NAME",
            "RINGKV_LOCK_TOKEN",
            "RINGKV_LOCK_LEASE",
            "RINGKV_TOOLCHAIN_ROOT",
            "RINGKV_LOG_LEVEL",
            "RINGKV_RATIS_LOG_LEVEL",
            "RINGKV_TLS_CA",
            "RINGKV_TLS_CERT",
            "RINGKV_TLS_KEY",
            "RINGKV_USER",
            "RINGKV_PASSWORD",
            "RINGKV_PASSWORD_FILE",
            "RINGKV_TOKEN",
            "RINGKV_TOKEN_FILE",
            ConnectionOptions.PROFILE_VARIABLE,
            ConnectionOptions.ENDPOINTS_VARIABLE);

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            description = "Read settings from a YAML file. The files in conf/ list and describe all settings.")
    private @Nullable Path file;

    @Option(
            names = "-D",
            paramLabel = "KEY=VALUE",
            description = "Set one setting by its key; equivalent to the flag of the same name.")
    private Map<String, String> assignments = new LinkedHashMap<>();

    /** The settings that the process accepts. */
    protected abstract Settings settings();

    /** Starts; returns when all ports are open. */
    protected abstract RunningProcess start(Config config);

    /** Adds a flag for each setting of the command. */
    public static CommandLine withSettingFlags(ProcessCommand command) {
        CommandLine line = new CommandLine(command);
        for (Setting<?> setting : command.settings().all()) {
            line.getCommandSpec()
                    .addOption(OptionSpec.builder(setting.flagName())
                            .type(String.class)
                            .paramLabel("VALUE")
                            // A percent sign would be taken for a format.
                            .description((setting.meaning() + defaultText(setting)).replace("%", "%%"))
                            .build());
        }
        return line;
    }

    private static <T> String defaultText(Setting<T> setting) {
        String text = setting.type().format(setting.defaultValue());
        return text.isEmpty() ? "" : " Default: " + text + ".";
    }

    @Override
    protected final int run(Console console) throws InterruptedException {
        RatisVersion.check(); // before the data directory is touched
        RunningProcess process = start(configuration(console));
        CompletableFuture<Integer> end = new CompletableFuture<>();
        AtomicBoolean asked = new AtomicBoolean();
        for (String signal : new String[] {"TERM", "INT"}) {
            Signals.register(signal, () -> {
                if (!asked.compareAndSet(false, true)) {
                    Runtime.getRuntime().halt(HALT_STATUS);
                }
                end.complete(0);
            });
        }
        CompletableFuture<Void> unused = process.failure().thenAccept(reason -> {
            console.warn(String.valueOf(reason.getMessage()));
            if (reason.code() == ErrorCode.DATA_DIRECTORY_LOST) {
                // Closing would write the ledger and the manifests into whatever is at the path now.
                Runtime.getRuntime().halt(reason.code().exitCode().value());
            }
            end.complete(reason.code().exitCode().value());
        });
        console.say(process.description());
        ServiceNotifier systemd = ServiceNotifier.of(context().environment());
        int exitCode = await(end, systemd == null ? () -> {} : () -> systemd.update(process.startState()));
        if (asked.get()) {
            console.say("shutting down gracefully; a second signal stops this process immediately");
            process.close();
        } else {
            closeFailed(process, process.failure().join().code());
        }
        return exitCode;
    }

    /**
     * Closes the process, and halts the JVM if that takes too long. The cause of the failure, such as a bad disk, may
     * block closing, while a service manager waits for the exit to restart the process.
     */
    private static void closeFailed(RunningProcess process, ErrorCode cause) {
        CompletableFuture<Void> end = CompletableFuture.runAsync(
                () -> Runtime.getRuntime().halt(cause.exitCode().value()),
                CompletableFuture.delayedExecutor(
                        CLOSE_SECONDS_AFTER_FAILURE, TimeUnit.SECONDS, Threads.perTask("halt")));
        if (cause == ErrorCode.DISK_FAILED) {
            // A leader without a log can neither commit nor transfer its leadership, and while it tries, its heartbeats
            // prevent an election. So the JVM exits without closing, and the next start recovers as after a crash.
            return;
        }
        process.close();
        end.cancel(false);
    }

    private static int await(CompletableFuture<Integer> end, Runnable everySecond) throws InterruptedException {
        ClockWatch watch = ClockWatch.ofMachine();
        while (true) {
            everySecond.run();
            try {
                return end.get(CLOCK_CHECK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                watch.check();
            } catch (ExecutionException e) {
                throw new IllegalStateException("the end of a process never fails", e);
            }
        }
    }

    private Config configuration(Console console) {
        Map<String, String> flags = new LinkedHashMap<>(assignments);
        CommandLine.ParseResult parsed = spec().commandLine().getParseResult();
        for (Setting<?> setting : settings().all()) {
            if (parsed.hasMatchedOption(setting.flagName())) {
                flags.put(setting.key(), parsed.matchedOptionValue(setting.flagName(), ""));
            }
        }
        ConfigLoader loader = new ConfigLoader(settings(), console::warn).flags(flags);
        // The image sets default-listen-host for all processes, but only a node has it.
        loader.environment(
                context().environment(),
                name -> FOREIGN_VARIABLES.contains(name)
                        || (name.equals("RINGKV_DEFAULT_LISTEN_HOST")
                                && settings().byKey("default-listen-host") == null));
        return (file == null ? loader : loader.file(file)).load();
    }
}
