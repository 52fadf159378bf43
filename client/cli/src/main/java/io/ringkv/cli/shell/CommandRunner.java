package io.ringkv.cli.shell;

import io.ringkv.cli.command.CliContext;
import io.ringkv.cli.command.CommandTree;
import io.ringkv.cli.command.ConnectionOptions;
import io.ringkv.cli.command.CredentialOptions;
import io.ringkv.cli.command.TlsFlags;
import io.ringkv.cli.hint.OtherTools;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.TerminalText;
import io.ringkv.cli.shell.LineParser.Call;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Runs {@code ringkv} commands on the connection of a shell. Used by one thread at a time, apart from {@link #cancel}.
 */
final class CommandRunner {
    /** These take over the signals or the terminal of their process. */
    private static final Set<String> NEED_OWN_PROCESS =
            Set.of("shell", "dev", "server", "servers", "manager", "node", "lab server", "lab node");

    /** These keep no state between runs, which saves a long script from building them for each line. */
    private static final Set<String> REUSABLE = Set.of("put", "get", "del", "incr");

    /** These may run between {@code begin} and {@code commit}. */
    private static final Set<String> IN_TRANSACTION =
            Set.of("get", "mget", "scan", "count", "put", "del", "cas", "incr", "help");

    private final CommandTree commands;
    private final CliContext context;
    private final ShellConnection connection;
    private final List<String> defaults;
    private final boolean inputIsFree;
    private final NoInput noInput = new NoInput();
    private final List<RingKvClient> otherClients = new ArrayList<>();
    private final PrintWriter out;
    private final PrintWriter err;
    private final Map<String, CommandLine> reused = new HashMap<>();
    private volatile boolean cancelled;

    /** @param inputIsFree whether commands may read standard input, because the shell does not */
    CommandRunner(
            CommandTree commands,
            CliContext context,
            ShellConnection connection,
            List<String> defaults,
            boolean inputIsFree) {
        this.commands = commands;
        this.context = context;
        this.connection = connection;
        this.defaults = defaults;
        this.inputIsFree = inputIsFree;
        this.out = new PrintWriter(new UntilCancelled(context.out(), true), true, StandardCharsets.UTF_8);
        this.err = new PrintWriter(new UntilCancelled(context.err(), false), true, StandardCharsets.UTF_8);
    }

    /** Runs a {@code ringkv} command, whose name may have several words. */
    int execute(String name, List<String> arguments) {
        Call named = LineParser.parse(name, Syntax.LINES, commands.model()).get(0);
        return execute(new Call(named.spec(), named.path(), arguments, null));
    }

    int execute(Call call) {
        String name = String.join(" ", call.path());
        if (NEED_OWN_PROCESS.contains(name) && call.arguments().stream().noneMatch(List.of("-h", "--help")::contains)) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("ringkv " + name + " needs a process of its own, and cannot run in the shell")
                    .advice("Run it in another terminal, or type help " + name)
                    .build();
        }
        if (connection.transaction() != null && !name.isEmpty()) {
            checkFitsTransaction(call);
        }
        List<String> words = new ArrayList<>(call.path());
        for (String option : defaults) {
            if (!name.isEmpty() && call.spec().optionsMap().containsKey(option.split("=", 2)[0])) {
                words.add(option);
            }
        }
        words.addAll(call.arguments());
        noInput.reset(call.spec().name());
        try {
            String[] arguments = words.toArray(String[]::new);
            int exitCode = REUSABLE.contains(name)
                    ? reused.computeIfAbsent(name, first -> commands.parserFor(commandContext(), first))
                            .execute(arguments)
                    : commands.parserFor(commandContext(), arguments).execute(arguments);
            String option = call.optionInValue();
            if (exitCode == 0 && option != null) {
                warnOfOptionInValue(call.spec(), option);
            }
            return exitCode;
        } finally {
            otherClients.forEach(RingKvClient::close);
            otherClients.clear();
        }
    }

    /** Warns even with {@code --quiet}, because the key may lack the TTL or lease that the user wanted. */
    private void warnOfOptionInValue(CommandSpec put, String option) {
        String advice = Objects.requireNonNullElse(
                OtherTools.advice(put, option), "Write options before the key, as in put --ttl 30s KEY VALUE");
        err.println(TerminalText.escape(
                "Warning: " + option + " became part of the value, and was not applied as an option. " + advice
                        + ". If the value is right, put -- KEY VALUE avoids this warning."));
    }

    private static void checkFitsTransaction(Call call) {
        if (!IN_TRANSACTION.contains(call.spec().name())) {
            throw TransactionClient.refusal(String.join(" ", call.path()));
        }
        // The command would save its session token before the commit.
        if (call.arguments().stream()
                .takeWhile(word -> !word.equals("--"))
                .anyMatch(word -> word.matches("--session(=.*)?"))) {
            throw TransactionClient.refusal("--session");
        }
    }

    /** Makes the next command see the current endpoints. */
    void forgetCommands() {
        reused.clear();
    }

    /** Prints a line to standard output. */
    void print(String line) {
        out.println(line);
    }

    /** Prints a notice to standard error. */
    void say(String line) {
        if (!defaults.contains("--quiet")) {
            err.println(line);
        }
    }

    void printError(RingKvException failure) {
        err.println(ByteText.visible(Bytes.utf8(String.valueOf(failure.getMessage()))));
    }

    boolean isCancelled() {
        return cancelled;
    }

    /** Ends all output of the running command. */
    void cancel() {
        cancelled = true;
    }

    private CliContext commandContext() {
        Map<String, String> environment = new HashMap<>(context.environment());
        environment.put(ConnectionOptions.ENDPOINTS_VARIABLE, connection.endpoints());
        TlsFlags.export(connection.tls(), environment);
        connection
                .credentials()
                .ifPresent(own -> environment.put(CredentialOptions.AUTHORIZATION_VARIABLE, own.authorization()));
        return new CliContext(
                inputIsFree ? context.in() : noInput,
                new UntilCancelled(context.out(), true),
                new UntilCancelled(context.err(), false),
                environment,
                context.outTerminal(),
                context.errTerminal(),
                this::client,
                true,
                context.clock());
    }

    /** A command gets its own client if it names another cluster or user, or wants several, as benchmarks do. */
    private RingKvClient client(ClientOptions options) {
        TransactionClient transaction = connection.transaction();
        if (ShellConnection.endpointsOf(options).equals(connection.endpoints())
                && options.tls().equals(connection.tls())
                && options.credentials().equals(connection.credentials())
                && options.eventLoops().isEmpty()) {
            return transaction == null ? connection.client() : transaction;
        }
        if (transaction != null) {
            throw TransactionClient.refusal("A command with other endpoints");
        }
        RingKvClient other = context.connector().apply(options);
        otherClients.add(other);
        return other;
    }

    private final class UntilCancelled extends FilterOutputStream {
        private final boolean endsCommand;

        UntilCancelled(OutputStream out, boolean endsCommand) {
            super(out);
            this.endsCommand = endsCommand;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] data, int offset, int length) throws IOException {
            if (!cancelled) {
                out.write(data, offset, length);
            } else if (endsCommand) {
                throw new InterruptedIOException("cancelled");
            }
        }
    }

    /** Stands in for standard input, which holds the shell's commands. A value of {@code -} is just that text. */
    private static final class NoInput extends InputStream {
        private boolean isValue;
        private boolean atEnd;

        void reset(String command) {
            isValue = command.equals("put") || command.equals("cas");
            atEnd = false;
        }

        @Override
        public int read() {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0];
        }

        @Override
        public int read(byte[] data, int offset, int length) {
            if (!isValue) {
                throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                        .sentence("A command cannot read standard input, because the shell reads it")
                        .advice("Give the command a file or arguments")
                        .build();
            }
            if (atEnd || length == 0) {
                return atEnd ? -1 : 0;
            }
            atEnd = true;
            data[offset] = '-';
            return 1;
        }
    }
}
