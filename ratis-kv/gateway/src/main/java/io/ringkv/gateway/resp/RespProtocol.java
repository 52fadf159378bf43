package io.ringkv.gateway.resp;

import io.netty.buffer.ByteBuf;
import io.ringkv.client.Bytes;
import io.ringkv.common.BuildVersion;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.net.Call;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Protocol;
import io.ringkv.gateway.net.Reservation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The Redis protocol on one connection: the commands that concern the connection, and the choice of all others. */
public final class RespProtocol implements Protocol {
    /** Clients choose commands by the version. This one has HELLO and SET with GET. */
    private static final String REDIS_VERSION = "7.0.0";

    private static final int NAME_BYTES_MAX = 255;
    private static final Set<String> WRITES = Set.of("SET", "DEL", "INCR", "INCRBY", "DECR", "DECRBY");
    private static final Map<String, String> CONFIGURATION = Map.of("SAVE", "", "APPENDONLY", "yes", "DATABASES", "1");

    private final RespReader reader = new RespReader();
    private final StringCommands strings;
    private final KeyScan scans;
    private final long id;
    private Resp resp = Resp.V2;
    private Optional<Bytes> name = Optional.empty();

    /** Clients send a whole transaction before they read the refusal of MULTI. Its writes must not run one by one. */
    private boolean inRefusedTransaction;

    private RespProtocol(StringCommands strings, KeyScan scans, long id) {
        this.strings = strings;
        this.scans = scans;
        this.id = id;
    }

    /** Returns the source of the protocols for the connections of one port. */
    public static Supplier<Protocol> factory(Store store) {
        StringCommands strings = new StringCommands(store);
        KeyScan scans = new KeyScan(store);
        AtomicLong ids = new AtomicLong();
        return () -> new RespProtocol(strings, scans, ids.incrementAndGet());
    }

    @Override
    public @Nullable Call next(ByteBuf input, boolean ended) {
        List<Bytes> words = reader.next(input, ended);
        if (words == null) {
            return null;
        }
        try {
            return words.isEmpty() ? Call.of(new byte[0]) : callOf(Command.of(words), words.get(0));
        } catch (Command.Refusal e) {
            return Call.of(Resp.error(String.valueOf(e.getMessage())));
        } catch (RingKvException e) {
            return Call.of(refusal(e));
        }
    }

    @Override
    public byte[] refusal(RingKvException reason) {
        return Resp.error(reason);
    }

    private Call callOf(Command command, Bytes typed) {
        if (inRefusedTransaction && WRITES.contains(command.name())) {
            throw new Command.Refusal(
                    "ERR the write was not applied, because it follows a refused MULTI; send DISCARD first");
        }
        return switch (command.name()) {
            case "GET" -> strings.get(command, resp);
            case "SET" -> strings.set(command, resp);
            case "DEL" -> strings.delete(command);
            case "EXISTS" -> strings.exists(command);
            case "MGET" -> strings.multiGet(command, resp);
            case "INCR" -> strings.increment(command.expect(1, 1), 1);
            case "DECR" -> strings.increment(command.expect(1, 1), -1);
            case "INCRBY" -> strings.increment(command.expect(2, 2), command.integer(1));
            case "DECRBY" -> strings.increment(command.expect(2, 2), negated(command.integer(1)));
            case "SCAN" -> scans.scan(command);
            case "DBSIZE" -> scans.count(command);
            case "QUIT" -> new Quit();
            default -> Call.of(answer(command, typed));
        };
    }

    private static long negated(long decrement) {
        if (decrement == Long.MIN_VALUE) {
            throw new Command.Refusal("ERR decrement would overflow");
        }
        return -decrement;
    }

    /** Answers a command that needs no data. */
    private byte[] answer(Command command, Bytes typed) {
        return switch (command.name()) {
            case "PING" ->
                command.expect(0, 1).arguments().isEmpty() ? Resp.line("+PONG") : Resp.bulk(command.argument(0));
            case "ECHO" -> Resp.bulk(command.expect(1, 1).argument(0));
            case "HELLO" -> hello(command);
            case "CLIENT" -> client(command.expect(1, 3));
            case "SELECT" ->
                command.expect(1, 1).integer(0) == 0 ? Resp.OK : Resp.error("ERR DB index is out of range");
            case "COMMAND" -> describeCommands(command);
            case "CONFIG" -> configuration(command.expect(1, Integer.MAX_VALUE));
            case "INFO" ->
                Resp.bulk("# Server\r\nredis_version:" + REDIS_VERSION + "\r\nredis_mode:standalone\r\nringkv_version:"
                        + BuildVersion.withCommit() + "\r\nloading:0\r\nrole:master\r\n");
            default -> {
                inRefusedTransaction = command.name().equals("MULTI")
                        || (inRefusedTransaction
                                && !Set.of("EXEC", "DISCARD", "RESET").contains(command.name()));
                yield Resp.error("ERR unknown command " + Failures.quoted(typed.toUtf8())
                        + ", RingKV supports GET SET DEL EXISTS MGET INCR INCRBY DECR DECRBY SCAN DBSIZE PING");
            }
        };
    }

    private byte[] hello(Command command) {
        int count = command.arguments().size();
        long version = count > 0 ? command.integer(0) : resp == Resp.V2 ? 2 : 3;
        if (version != 2 && version != 3) {
            throw new Command.Refusal("NOPROTO unsupported protocol version");
        }
        for (int at = 1; at < count; at += 2) {
            if (!command.option(at).equals("SETNAME")) {
                throw command.unsupported(at);
            }
            setName(command.argument(at + 1));
        }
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
                setName(command.argument(1));
                yield Resp.OK;
            }
            case "GETNAME" -> resp.value(name);
            case "ID" -> Resp.integer(id);
            case "SETINFO" -> Resp.OK;
            default -> throw command.unsupported(0);
        };
    }

    private void setName(Bytes newName) {
        if (newName.size() > NAME_BYTES_MAX) {
            throw new Command.Refusal("ERR the name is longer than " + NAME_BYTES_MAX + " bytes");
        }
        name = Optional.of(newName);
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
        String value = CONFIGURATION.get(command.option(1));
        return resp.map(value == null ? List.of() : List.of(Resp.bulk(command.argument(1)), Resp.bulk(value)));
    }

    private static final class Quit implements Call {
        @Override
        public CompletableFuture<byte[]> run(Reservation memory) {
            return CompletableFuture.completedFuture(Resp.OK);
        }

        @Override
        public boolean isLast() {
            return true;
        }
    }
}
