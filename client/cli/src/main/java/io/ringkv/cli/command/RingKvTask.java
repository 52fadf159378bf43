package io.ringkv.cli.command;

import io.ringkv.cli.output.OutputFormat;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Base class of every command: provides the common options and the {@link Console}. Each command is a small class that
 * extends this one or {@link ClientCommand}. Used by one thread, for one run.
 */
public abstract class RingKvTask implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // set by Picocli before call()
    private CommandSpec spec;

    @Mixin
    private final OutputOptions outputOptions = new OutputOptions();

    @Option(
            names = {"-h", "--help"},
            order = HelpLayout.ORDER_HELP,
            usageHelp = true,
            description = "Show this help.")
    @SuppressWarnings("unused") // Picocli acts on it
    private boolean help;

    @Override
    public final Integer call() throws Exception {
        if (outputOptions.format() == OutputFormat.SVG && !canDraw()) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "This command does not support -o svg");
        }
        Console console = new Console(context(), outputOptions);
        try {
            return run(console);
        } finally {
            console.flush();
        }
    }

    /** Whether the command supports {@code -o svg}. */
    protected boolean canDraw() {
        return false;
    }

    /**
     * Does the work.
     *
     * @return the exit code, see {@link io.ringkv.common.error.ExitCode}
     * @throws Exception reported by the root: a {@link io.ringkv.common.error.RingKvException} with its code and
     *     message
     */
    protected abstract int run(Console console) throws Exception;

    /** The context in which this command runs. */
    protected final CliContext context() {
        return ((Root) spec.root().userObject()).context();
    }

    protected final CommandTree commandTree() {
        return ((Root) spec.root().userObject()).commands();
    }

    /** Fails with a usage error unless the arguments meet a condition. */
    protected final void require(boolean condition, String problem) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), problem);
        }
    }

    /**
     * Fails with INVALID_ARGUMENT. Unlike {@link #require}, it is for a value that is wrong, and does not point to the
     * help.
     */
    public static void refuseIf(boolean isInvalid, String sentence) {
        if (isInvalid) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, sentence);
        }
    }

    protected final CommandSpec spec() {
        return spec;
    }

    /** The top-level command, which holds the context of a run. */
    public interface Root {
        CliContext context();

        CommandTree commands();
    }
}
