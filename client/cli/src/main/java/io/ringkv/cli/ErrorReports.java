package io.ringkv.cli;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.OutputFailure;
import io.ringkv.cli.hint.OtherTools;
import io.ringkv.cli.output.OutputFormat;
import io.ringkv.cli.output.TerminalText;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.support.json.JsonTree;
import io.ringkv.support.text.NearestName;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Converts an exception into one message on standard error and an exit code. With {@code -o json} the message is a JSON
 * object. Stack traces are printed only with {@code --verbose}.
 */
final class ErrorReports implements IExecutionExceptionHandler, IParameterExceptionHandler {
    @Override
    public int handleExecutionException(Exception thrown, CommandLine command, ParseResult arguments) {
        Throwable cause = Futures.cause(thrown);
        PrintWriter err = command.getErr();
        if (cause instanceof OutputFailure output && output.closedPipe()) {
            return ExitCode.OK.value(); // the reader, such as `head`, needs no more output
        }
        RingKvException failure = describe(cause);
        report(failure, jsonWanted(arguments), err);
        if (arguments.expandedArgs().stream()
                .takeWhile(word -> !word.equals("--"))
                .anyMatch(word -> word.equals("-v") || word.equals("--verbose"))) {
            StringWriter trace = new StringWriter();
            thrown.printStackTrace(new PrintWriter(trace));
            err.print(TerminalText.escape(trace.toString()));
        }
        err.flush();
        return failure.code().exitCode().value();
    }

    @Override
    public int handleParseException(ParameterException thrown, String[] arguments) {
        CommandLine command = thrown.getCommandLine();
        PrintWriter err = command.getErr();
        if (thrown instanceof MissingCommandException) {
            command.usage(err);
        } else {
            boolean json = Stream.of(arguments).anyMatch(word -> word.matches("(?i)(-[qv]*o=?|--output=)?jsonl?"));
            report(describe(thrown, command), json, err);
        }
        err.flush();
        return ExitCode.USAGE.value();
    }

    private static RingKvException describe(Throwable cause) {
        if (cause instanceof RingKvException known) {
            return known;
        }
        if (cause instanceof OutputFailure output) {
            return RingKvException.builder(ErrorCode.DISK_FAILED)
                    .sentence(String.valueOf(output.getMessage()))
                    .advice("The output is incomplete. Any changes that the command made remain in effect")
                    .build();
        }
        return new RingKvException(ErrorCode.INTERNAL, "The command failed unexpectedly", cause);
    }

    private static RingKvException describe(ParameterException thrown, CommandLine command) {
        String seeHelp = "See " + command.getCommandSpec().qualifiedName() + " --help";
        // Picocli reports missing arguments before unknown ones, but `get -x` should report -x, not a missing KEY.
        Optional<String> unknownFlag = command.getUnmatchedArguments().stream()
                .filter(word -> word.startsWith("-") && word.length() > 1)
                .findFirst();
        boolean flag = unknownFlag.isPresent();
        if (!flag && !(thrown instanceof UnmatchedArgumentException)) {
            return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence(String.valueOf(thrown.getMessage()))
                    .advice(seeHelp)
                    .build();
        }
        String word =
                unknownFlag.orElseGet(() -> command.getUnmatchedArguments().get(0));
        boolean expectsCommand = !command.getSubcommands().isEmpty();
        String nearest = flag
                ? NearestName.find(word, command.getCommandSpec().optionsMap().keySet())
                : expectsCommand
                        ? NearestName.find(word, command.getSubcommands().keySet())
                        : null;
        String problem = flag
                ? "Unknown flag '" + word + "'"
                : expectsCommand ? "Unknown command '" + word + "'" : "Unexpected argument '" + word + "'";
        String equivalent = OtherTools.advice(
                command.getCommandSpec(),
                expectsCommand ? command.getUnmatchedArguments().get(0) : word);
        String hint = equivalent != null ? equivalent + ". " : nearest != null ? "Did you mean " + nearest + "? " : "";
        return RingKvException.builder(flag ? ErrorCode.UNKNOWN_FLAG : ErrorCode.INVALID_ARGUMENT)
                .sentence(problem)
                .advice(hint + seeHelp)
                .build();
    }

    private static void report(RingKvException failure, boolean json, PrintWriter err) {
        if (!json) {
            err.println(TerminalText.escape(String.valueOf(failure.getMessage())));
            return;
        }
        Map<String, @Nullable Object> error = new LinkedHashMap<>();
        error.put("code", failure.code().name());
        error.put("number", failure.number());
        error.put("message", failure.getMessage());
        error.put("exitCode", failure.code().exitCode().value());
        if (failure.retryAfterMillis() > 0) {
            error.put("retryAfterMillis", failure.retryAfterMillis());
        }
        if (!failure.details().isEmpty()) {
            error.put("details", failure.details());
        }
        Map<String, @Nullable Object> document = Console.document();
        document.put("error", error);
        err.println(TerminalText.escape(JsonTree.compact(document)));
    }

    private static boolean jsonWanted(ParseResult arguments) {
        ParseResult innermost = arguments;
        while (innermost.hasSubcommand()) {
            innermost = innermost.subcommand();
        }
        OutputFormat format = innermost.matchedOptionValue("output", OutputFormat.TABLE);
        return format == OutputFormat.JSON || format == OutputFormat.JSONL;
    }
}
