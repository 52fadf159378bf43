package io.ringkv.gateway.resp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.kv.SharedCommits;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.GatewayCall;
import io.ringkv.gateway.net.Protocol;
import io.ringkv.gateway.script.ScriptSandbox;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.support.build.BuildVersion;
import io.ringkv.support.time.MajorityClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The Redis protocol on one connection: the commands that concern the connection, and the choice of all others. */
public final class RespProtocol implements Protocol {

    private static final Set<String> WITHOUT_DATABASE = Set.of(RespCommands.ON_CONNECTION.split(" "));

    private static final Set<String> BEFORE_SIGN_IN = Set.of("AUTH", "HELLO", "QUIT");

    /** Redis' name for the user of a client that has only a secret. */
    private static final String DEFAULT_USER = "default";

    /** Clients choose commands by the version. This one has HELLO and SET with GET. */
    private static final String REDIS_VERSION = "7.0.0";

    private static final int NAME_BYTES_MAX = 255;
    private static final Set<String> NOT_QUEUED =
            Set.of("SCAN", "KEYS", "DBSIZE", "FLUSHDB", "FLUSHALL", "AUTH", "HELLO", "CLIENT");

    private final RespReader reader = new RespReader();
    private final Login login;
    private final StringCommands strings;
    private final KeyScan scans;
    private final MultiExec transaction;
    private final OrderedCommands ordered;
    private final RespConfig config;
    private final Scripts scripts;
    private final Ttls ttls;
    private final RefusedCommands refused;
    private final long id;
    private Resp resp = Resp.V2;
    private Optional<Bytes> name = Optional.empty();

    /** The key prefix of the selected database; null after a refused SELECT, which many clients ignore. */
    private @Nullable Bytes database;

    private RespProtocol(
            Login login,
            KeyScan.Cursors cursors,
            RespConfig config,
            Scripts scripts,
            SharedCommits commits,
            Ttls ttls,
            RefusedCommands refused,
            long id) {
        this.refused = refused;
        Store store = new Store(login);
        this.login = login;
        this.strings = new StringCommands(store, commits, ttls);
        this.transaction = new MultiExec(store, commits);
        this.scans = new KeyScan(login, cursors);
        this.ordered = new OrderedCommands(store, commits, strings, ttls);
        this.config = config;
        this.scripts = scripts;
        this.ttls = ttls;
        this.database = config.prefixOf(0);
        this.id = id;
    }

    /** Returns the source of the protocols for the connections of one port. */
    public static Supplier<Protocol> factory(
            Supplier<Login> logins,
            RespConfig config,
            MajorityClock clock,
            ScriptSandbox sandbox,
            SharedCommits commits,
            RefusedCommands refused) {
        Ttls ttls = new Ttls(clock);
        Scripts scripts = new Scripts(sandbox, ttls, refused);
        KeyScan.Cursors cursors = new KeyScan.Cursors();
        AtomicLong ids = new AtomicLong();
        return () ->
                new RespProtocol(logins.get(), cursors, config, scripts, commits, ttls, refused, ids.incrementAndGet());
    }

    @Override
    public void open(Channel channel) {
        login.attach(channel);
    }

    @Override
    public @Nullable GatewayCall next(ByteBuf input, boolean ended) {
        GatewayCall earlier = ordered.nextOfBatch(resp);
        if (earlier != null) {
            return earlier;
        }
        List<Bytes> words = reader.next(input, ended);
        if (words == null) {
            return null;
        }
        try {
            return words.isEmpty() ? GatewayCall.of(new byte[0]) : callOf(words, input);
        } catch (Command.Refusal e) {
            refused.add(Command.of(words, Bytes.empty()).name());
            transaction.refused();
            return GatewayCall.of(e.reply());
        } catch (RingKvException e) {
            transaction.refused();
            return GatewayCall.of(refusal(e));
        }
    }

    @Override
    public byte[] refusal(RingKvException reason) {
        return Resp.error(reason);
    }

    @Override
    public long heldBytes() {
        return transaction.heldBytes() + ordered.heldBytes() + reader.heldBytes();
    }

    @Override
    public boolean readsAhead() {
        return true;
    }

    /** Runs when a command is read, which is after any earlier AUTH has ended. */
    private void admit(Command command, Bytes typed) {
        if (!RespCommands.COMMANDS.contains(command.name())) {
            throw unknown(typed);
        }
        try {
            if (!BEFORE_SIGN_IN.contains(command.name())) {
                login.require("RESP " + command.name());
            }
        } catch (RingKvException e) {
            if (command.name().equals("EXEC") || command.name().equals("DISCARD")) {
                // Otherwise the client could never send AUTH again.
                transaction.reset();
            }
            throw e;
        }
    }

    private GatewayCall callOf(List<Bytes> words, ByteBuf input) {
        Command command = Command.of(words, Objects.requireNonNullElse(database, Bytes.empty()));
        Bytes typed = words.get(0);
        if (command.name().equals("SELECT")) {
            return GatewayCall.of(select(command, typed));
        }
        admit(command, typed);
        if (database == null && !WITHOUT_DATABASE.contains(command.name())) {
            throw new Command.Refusal(
                    "ERR no database is selected, because the last SELECT was refused; see the setting resp.databases");
        }
        return switch (command.name()) {
            case "QUIT" -> GatewayCall.last(Resp.OK);
            case "WATCH" -> transaction.watch(command);
            case "MULTI", "EXEC", "DISCARD" -> control(command.expect(0, 0));
            default ->
                transaction.isOpen()
                        ? GatewayCall.of(transaction.add(command, queued(command, typed)))
                        : immediate(command, typed, input);
        };
    }

    private byte[] select(Command command, Bytes typed) {
        Bytes former = database;
        database = null;
        Bytes chosen = config.prefixOf(command.expect(1, 1).integer(0));
        if (Objects.equals(chosen, former)) {
            database = former;
        }
        admit(command, typed);
        if (chosen == null) {
            throw new Command.Refusal(
                    "ERR DB index is out of range. Databases above 15 need a key prefix in the setting resp.databases");
        } else if (transaction.isOpen() && !chosen.equals(former)) {
            throw new Command.Refusal("ERR RingKV does not support changing the database inside a transaction");
        }
        database = chosen;
        return transaction.isOpen() ? transaction.add(command, replying(Resp.OK)) : Resp.OK;
    }

    private GatewayCall control(Command command) {
        return switch (command.name()) {
            case "MULTI" -> GatewayCall.of(transaction.multi());
            case "EXEC" -> transaction.exec(resp);
            default -> GatewayCall.of(transaction.discard());
        };
    }

    private GatewayCall immediate(Command command, Bytes typed, ByteBuf input) {
        return switch (command.name()) {
            // A script may use keys that it has not declared.
            case "EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "SCRIPT" ->
                OrderedCommands.alone(strings.atomically(queued(command, typed)));
            case "KEYS" -> scans.keys(command);
            case "FLUSHDB", "FLUSHALL" -> scans.flush(command, config);
            case "AUTH" -> auth(command.expect(1, 2));
            case "HELLO" -> hello(command);
            case "SCAN" -> scans.scan(command);
            case "DBSIZE" -> scans.count(command);
            default -> {
                GatewayCall call =
                        config.ordered() ? ordered.batch(command, input, resp) : strings.callOf(command, resp);
                yield call == null ? GatewayCall.of(answer(command, typed)) : call;
            }
        };
    }

    private Step<byte[]> queued(Command command, Bytes typed) {
        Command.refuseIf(NOT_QUEUED.contains(command.name()), "ERR Command not allowed inside a transaction");
        try {
            Step<byte[]> step = switch (command.name()) {
                case "EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO" -> scripts.eval(command, resp, login.loop());
                case "SCRIPT" -> scripts.manage(command, login);
                default -> CommandSteps.of(command, resp, ttls);
            };
            return step == null ? replying(answer(command, typed)) : step;
        } catch (Command.Refusal e) {
            if (e.abortsTransaction) {
                throw e;
            }
            return replying(e.reply());
        }
    }

    private static Step<byte[]> replying(byte[] reply) {
        return Step.on(List.of(), Step.Reads.NOTHING, view -> reply);
    }

    /** Answers a command that needs no data. */
    private byte[] answer(Command command, Bytes typed) {
        return switch (command.name()) {
            case "PING", "ECHO" -> command.echo();
            case "CLIENT" -> client(command.expect(1, 3));
            case "TIME" -> ttls.time();
            case "COMMAND" -> describeCommands(command);
            case "CONFIG" -> configuration(command.expect(1, Integer.MAX_VALUE));
            case "INFO" ->
                Resp.bulk("# Server\r\nredis_version:" + REDIS_VERSION + "\r\nredis_mode:standalone\r\nringkv_version:"
                        + BuildVersion.withCommit() + "\r\nloading:0\r\nrole:master\r\n");
            case "UNWATCH" -> {
                command.expect(0, 0);
                yield transaction.isOpen() ? Resp.OK : transaction.reset();
            }
            default -> throw unknown(typed);
        };
    }

    private static Command.Refusal unknown(Bytes typed) {
        return new Command.Refusal(
                "ERR unknown command " + Failures.quoted(typed.toUtf8())
                        + ", RingKV supports strings, counters, expiry, transactions and scripts, but no lists, sets, hashes, streams or pub/sub; see docs/reference/redis.md",
                true);
    }

    private GatewayCall auth(Command command) {
        int last = command.arguments().size() - 1;
        String user = last == 0 ? DEFAULT_USER : command.argument(0).toUtf8();
        return signIn(authorization(user, command.argument(last)), "RESP AUTH", () -> Resp.OK);
    }

    /** A token stands in place of a password, with the name of its user or the default one. */
    private static String authorization(String user, Bytes secret) {
        String text = secret.toUtf8();
        return text.startsWith(Secrets.TOKEN_PREFIX + (user.equals(DEFAULT_USER) ? "" : user + "."))
                ? Login.token(text)
                : Login.password(user, text);
    }

    /** The call has no keys, so it runs after all earlier commands, and the next one is read only after it. */
    private GatewayCall signIn(String authorization, String action, Supplier<byte[]> success) {
        return memory -> login.signInStrictly(authorization, action).handle((done, failure) -> {
            if (failure != null && Failures.of(failure).code() != ErrorCode.UNAUTHENTICATED) {
                throw Failures.of(failure);
            }
            return failure == null
                    ? success.get()
                    : Resp.error("WRONGPASS invalid username-password pair or user is disabled.");
        });
    }

    private GatewayCall hello(Command command) {
        int count = command.arguments().size();
        long version = count > 0 ? command.integer(0) : resp == Resp.V2 ? 2 : 3;
        Command.refuseIf(version != 2 && version != 3, "NOPROTO unsupported protocol version");
        String authorization = null;
        Optional<Bytes> newName = name;
        int at = 1;
        while (at < count) {
            switch (command.option(at++)) {
                case "SETNAME" -> newName = nameOf(command.argument(at++));
                case "AUTH" -> {
                    authorization = authorization(command.argument(at).toUtf8(), command.argument(at + 1));
                    at += 2;
                }
                default -> throw command.unsupported(at - 1);
            }
        }
        Optional<Bytes> chosen = newName;
        if (authorization != null) {
            return signIn(authorization, "RESP HELLO", () -> greet(version, chosen));
        }
        try {
            login.require("RESP HELLO");
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.UNAUTHENTICATED) {
                throw e;
            }
            return GatewayCall.of(
                    Resp.error("NOAUTH HELLO must be called with the client already authenticated, otherwise"
                            + " the HELLO AUTH <user> <pass> option can be used to authenticate the client and select the RESP"
                            + " protocol version at the same time"));
        }
        return GatewayCall.of(greet(version, chosen));
    }

    private byte[] greet(long version, Optional<Bytes> newName) {
        name = newName;
        resp = version == 2 ? Resp.V2 : Resp.V3;
        List<byte[]> items = new ArrayList<>();
        Stream.of("server", "ringkv", "version", REDIS_VERSION, "mode", "standalone", "role", "master")
                .forEach(text -> items.add(Resp.bulk(text)));
        items.addAll(List.of(Resp.bulk("proto"), Resp.integer(version), Resp.bulk("id"), Resp.integer(id)));
        items.addAll(List.of(Resp.bulk("modules"), Resp.array(List.of())));
        return resp.map(items);
    }

    private byte[] client(Command command) {
        return switch (command.option(0)) {
            case "SETNAME" -> {
                name = nameOf(command.argument(1));
                yield Resp.OK;
            }
            case "GETNAME" -> resp.value(name);
            case "ID" -> Resp.integer(id);
            case "SETINFO" -> Resp.OK;
            default -> throw command.unsupported(0);
        };
    }

    private static Optional<Bytes> nameOf(Bytes newName) {
        Command.refuseIf(newName.size() > NAME_BYTES_MAX, "ERR the name is longer than " + NAME_BYTES_MAX + " bytes");
        return Optional.of(newName);
    }

    /** redis-cli asks for its hints, and does without. */
    private byte[] describeCommands(Command command) {
        if (command.arguments().isEmpty()) {
            return Resp.array(List.of());
        } else if (command.option(0).equals("DOCS")) {
            return resp.map(List.of());
        }
        throw command.unsupported(0);
    }

    private byte[] configuration(Command command) {
        if (!command.option(0).equals("GET")) {
            throw command.unsupported(0);
        }
        String value = Map.of(
                        "SAVE",
                        "",
                        "APPENDONLY",
                        "yes",
                        "DATABASES",
                        Long.toString(1 + config.numbers().max().orElseThrow()))
                .get(command.option(1));
        return resp.map(value == null ? List.of() : List.of(Resp.bulk(command.argument(1)), Resp.bulk(value)));
    }
}
