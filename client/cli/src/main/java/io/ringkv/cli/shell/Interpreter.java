package io.ringkv.cli.shell;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.ringkv.cli.command.MemberNames;
import io.ringkv.cli.shell.LineParser.Call;
import io.ringkv.cli.status.ProcessProbe;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Runs the commands of a line, and implements those that exist only in the shell. Used by one thread at a time, apart
 * from {@link #cancel}. A cancelled interpreter is not used again, so a command that is slow to end cannot disturb
 * later ones.
 */
final class Interpreter {
    static final List<String> LOG_LEVELS = List.of("ALL", "TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF");

    private static final List<String> NOT_IN_TRANSACTION = List.of("begin", "connect", "disconnect", "add");

    /** Together with {@link #HELP} and the prompt, this fits a terminal of 80 by 24 characters. */
    private static final String OVERVIEW = """
            Common commands (help all lists every command):
              Keys        put, get, del, undelete, cas, incr, mget, scan, count, ttl, txn
              Coordinate  watch, history, lease, lock, elect
              Transfer    import, export, backup
              Inspect     status, doctor, locate, ring, keyrange, keyrange_read
              Administer  cluster, server, manager, shard, user, role, auth
            """;

    private static final String HELP = """
            In the shell:
              connect HOST PORT        Use the cluster of this server or manager.
              disconnect               Close the connection.
              put KEY VALUE            The value is the rest of the line, as typed.
              remove KEY               Delete a key.
              begin                    Start a transaction.
              commit, abort            Apply its writes atomically, or discard them.
              print                    Show the state of the cluster.
              remove server HOST PORT  Move all data off a server. It keeps running.
              add server HOST PORT     Let a running server hold data (again).
              logLevel LEVEL           Set the log level of this process, ALL to OFF.
              help COMMAND             Describe a command.
              quit, exit, Ctrl-D       Leave the shell.
            Tab completes, Ctrl-R searches the history, and Ctrl-C cancels a command.""";

    private final CommandSpec model;
    private final CommandRunner runner;
    private final ShellConnection connection;
    private boolean hasQuit;

    Interpreter(CommandSpec model, CommandRunner runner, ShellConnection connection) {
        this.model = model;
        this.runner = runner;
        this.connection = connection;
    }

    CommandSpec model() {
        return model;
    }

    boolean hasQuit() {
        return hasQuit;
    }

    /** Ends all output of the running command, and keeps further ones from starting. */
    void cancel() {
        runner.cancel();
    }

    /** Runs commands until one fails, since later ones may depend on it, and returns its exit code. */
    int run(String text, Syntax syntax) {
        try {
            for (Call call : LineParser.parse(text, syntax, model)) {
                int exitCode = runner.isCancelled() ? ExitCode.INTERRUPTED.value() : run(call);
                if (exitCode != 0 || hasQuit) {
                    return exitCode;
                }
            }
            return 0;
        } catch (RingKvException e) {
            runner.printError(e);
            return e.code().exitCode().value();
        }
    }

    private int run(Call call) {
        if (!call.path().isEmpty()) {
            return call.spec().name().equals("help") ? help(call.arguments()) : runner.execute(call);
        }
        if (call.arguments().isEmpty()) {
            return help(List.of());
        }
        return LineParser.NAMES.contains(call.arguments().get(0))
                ? runShellWord(call.arguments())
                : runner.execute(call);
    }

    private int help(List<String> words) {
        if (words.isEmpty()) {
            runner.print(OVERVIEW);
        } else if (words.equals(List.of("all"))) {
            int unusedExitCode = runner.execute("help", List.of());
            runner.print("");
        } else if (!LineParser.NAMES.contains(words.get(0))) {
            return runner.execute("help", words);
        }
        runner.print(HELP);
        return 0;
    }

    /** Runs a command that begins with one of {@link LineParser#NAMES}, and returns its exit code. */
    private int runShellWord(List<String> words) {
        List<String> arguments = words.subList(1, words.size());
        if (connection.transaction() != null && NOT_IN_TRANSACTION.contains(words.get(0))) {
            throw TransactionClient.refusal(words.get(0));
        }
        switch (words.get(0)) {
            case "begin", "commit", "abort" -> transaction(words.get(0), arguments);
            case "connect" -> {
                connection.connect(
                        arguments.isEmpty() ? connection.endpoints() : address(arguments, "connect HOST PORT"));
                runner.forgetCommands();
                runner.say("Connected to " + connection.endpoints() + ".");
            }
            case "disconnect" -> {
                connection.close();
                runner.say("Disconnected.");
            }
            case "remove" -> {
                boolean isKey = arguments.size() == 1 && !arguments.get(0).equals("server");
                return isKey ? runner.execute("del", List.of("--", arguments.get(0))) : remove(arguments);
            }
            case "add" -> {
                return add(arguments);
            }
            case "print" -> {
                return runner.execute("status", arguments);
            }
            case "logLevel", "loglevel" -> logLevel(arguments);
            default -> hasQuit = true;
        }
        return 0;
    }

    private void transaction(String word, List<String> arguments) {
        if (!arguments.isEmpty()) {
            throw usage(word);
        }
        if (word.equals("begin")) {
            connection.begin();
            return;
        }
        TransactionClient transaction = connection.endTransaction();
        if (transaction == null) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("No transaction is open")
                    .advice("Type begin to start one")
                    .build();
        }
        if (word.equals("commit")) {
            transaction.commit();
        }
        runner.say(word.equals("commit") ? "Committed." : "Aborted. Nothing was written.");
    }

    private void logLevel(List<String> arguments) {
        if (!(LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root)) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("This process was started without logging")
                    .advice("Set RINGKV_LOG_LEVEL, and start the shell again")
                    .build();
        }
        if (!arguments.isEmpty()) {
            String level = String.join(" ", arguments).toUpperCase(Locale.ROOT);
            if (!LOG_LEVELS.contains(level)) {
                throw usage("logLevel " + String.join("|", LOG_LEVELS));
            }
            root.setLevel(level.equals("ALL") ? Level.TRACE : Level.toLevel(level, Level.ERROR));
        }
        runner.say("The log level is " + root.getLevel() + ".");
    }

    /** Drains the server. Unlike {@code server remove}, that leaves it running and can be undone. */
    private int remove(List<String> arguments) {
        String name = serverName(arguments, "remove KEY, or remove server HOST PORT");
        String server = nameOf(find(name).orElseThrow(() -> notFound(name)));
        int exitCode = runner.execute("server drain", List.of("--wait", "--", server));
        if (exitCode == 0) {
            runner.say("Server " + server + " now holds no data. Type add server " + server
                    + " to use it again, or server remove " + server + " to remove it permanently.");
        }
        return exitCode;
    }

    /** A server registers by itself, so adding one means ending its drain and waiting until it has joined. */
    private int add(List<String> arguments) {
        String name = serverName(arguments, "add server HOST PORT");
        Optional<ServerStatus> known = find(name);
        String address =
                known.map(server -> server.getServer().getClientAddress()).orElse(name);
        if (known.isEmpty() && identify(name).isEmpty()) {
            throw notFound(name);
        }
        int exitCode = runner.execute("wait", List.of("--for=joined", "--quiet", "--members=" + address));
        if (exitCode != 0) {
            return exitCode;
        }
        ServerStatus server = find(name).orElseThrow(() -> notFound(name));
        if (server.getDraining()) {
            return runner.execute("server undrain", List.of("--", nameOf(server)));
        }
        runner.say("Server " + nameOf(server) + " is in the cluster.");
        return 0;
    }

    /** Finds a server by label, id or address. Of several that have used an address, prefers the one that answers. */
    private Optional<ServerStatus> find(String name) {
        String wanted = identify(name).map(Interpreter::idOf).orElse(name);
        ReadOptions options = ReadOptions.defaults().withTimeout(connection.timeout());
        return MemberNames.findServer(wanted, connection.client().blocking().status(options));
    }

    /** The server that answers at an address, which need not be the one that it advertises. */
    private Optional<ServerRecord> identify(String name) {
        HostPort address = HostPort.parseOrNull(name);
        if (address == null) {
            return Optional.empty();
        }
        try (ProcessProbe probe = new ProcessProbe(
                List.of(address), ClientTls.apply(connection.tls(), () -> EventLoops.start(1, "ringkv-probe")))) {
            return probe.identify(connection.timeout().toMillis())
                    .getOrDefault(address, Optional.empty())
                    .filter(ProcessIdentity::hasServer)
                    .map(ProcessIdentity::getServer);
        }
    }

    private RingKvException notFound(String name) {
        return RingKvException.builder(ErrorCode.SERVER_NOT_FOUND)
                .sentence("The cluster has no server " + name)
                .advice("Type server list to see its servers. To start a new one, run ringkv server --data DIR"
                        + " --base-port PORT --join " + connection.endpoints() + " in another terminal")
                .build();
    }

    private static String nameOf(ServerStatus server) {
        String label = server.getServer().getLabel();
        return label.isEmpty() ? idOf(server.getServer()) : label;
    }

    private static String idOf(ServerRecord server) {
        return new ServerId(server.getServerId()).toString();
    }

    private static String serverName(List<String> arguments, String usage) {
        return address(arguments.indexOf("server") == 0 ? arguments.subList(1, arguments.size()) : arguments, usage);
    }

    /** Accepts a host and a port as two words, or any single word. */
    private static String address(List<String> words, String usage) {
        if (words.size() == 1) {
            return words.get(0);
        }
        if (words.size() != 2 || !words.get(1).matches("[0-9]+")) {
            throw usage(usage);
        }
        String host = words.get(0);
        boolean needsBrackets = host.contains(":") && !host.startsWith("[");
        return HostPort.parse((needsBrackets ? "[" + host + "]" : host) + ":" + words.get(1))
                .toString();
    }

    private static RingKvException usage(String usage) {
        return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence("The arguments do not fit this command")
                .advice("Type " + usage)
                .build();
    }
}
