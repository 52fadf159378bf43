package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.TransactionView;
import io.ringkv.gateway.kv.Write;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The commands on keys as steps of a transaction, each of which yields its reply. */
final class CommandSteps {
    private static final Set<String> READS =
            Set.of("GET MGET EXISTS TOUCH TYPE STRLEN GETRANGE SUBSTR TTL PTTL EXPIRETIME PEXPIRETIME".split(" "));

    private CommandSteps() {}

    /**
     * Returns null for any other command. As in Redis, an error of one command does not stop the others of its
     * transaction.
     */
    static @Nullable Step<byte[]> of(Command command, Resp resp, Ttls ttls) {
        Step<byte[]> step = parse(command, resp, ttls);
        if (step == null) {
            return null;
        }
        Function<TransactionView, CompletableFuture<byte[]>> action = view -> {
            try {
                return step.action().apply(view);
            } catch (Command.Refusal e) {
                return CompletableFuture.completedFuture(e.reply());
            } catch (RingKvException e) {
                if (e.code() != ErrorCode.NOT_A_COUNTER && e.code() != ErrorCode.COUNTER_OVERFLOW) {
                    throw e;
                }
                return CompletableFuture.completedFuture(Resp.error(e));
            }
        };
        return new Step<>(step.keys(), step.reads(), action, READS.contains(command.name()));
    }

    private static @Nullable Step<byte[]> parse(Command command, Resp resp, Ttls ttls) {
        return switch (command.name()) {
            case "GET" -> {
                Bytes key = command.expect(1, 1).key();
                yield Step.on(key, Step.Reads.VALUE, view -> resp.value(view.get(key)));
            }
            case "MGET" -> multiGet(command.keys(), resp);
            case "EXISTS", "TOUCH" -> exists(command.keys());
            case "SET", "SETEX", "PSETEX", "GETSET" ->
                SetCommand.of(command, ttls).step(resp);
            case "MSET" -> multiSet(command, false);
            case "MSETNX" -> multiSet(command, true);
            case "SETNX" -> multiSet(command.expect(2, 2), true);
            case "DEL", "UNLINK" -> delete(command.keys());
            case "INCR", "DECR", "INCRBY", "DECRBY" -> increment(deltaOf(command), command.key());
            case "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT" -> ttls.expire(command);
            case "PERSIST" -> Ttls.persist(command);
            case "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME" -> ttls.ttl(command);
            case "GETEX" -> ttls.getAndExpire(command, resp);
            case "GETDEL" -> getAndDelete(command.expect(1, 1).key(), resp);
            case "TYPE" -> type(command.expect(1, 1).key());
            case "RENAME", "RENAMENX", "COPY" -> copy(command, ttls);
            case "STRLEN" -> ValueSteps.length(command);
            case "APPEND" -> ValueSteps.append(command);
            case "GETRANGE", "SUBSTR" -> ValueSteps.getRange(command);
            case "SETRANGE" -> ValueSteps.setRange(command);
            case "INCRBYFLOAT" -> ValueSteps.addDecimal(command);
            default -> null;
        };
    }

    /** What INCR, DECR, INCRBY or DECRBY adds. */
    static long deltaOf(Command command) {
        int arguments = command.name().endsWith("BY") ? 2 : 1;
        command.expect(arguments, arguments);
        long amount = arguments == 2 ? command.integer(1) : 1;
        if (command.name().startsWith("INCR")) {
            return amount;
        } else if (amount == Long.MIN_VALUE) {
            throw new Command.Refusal("ERR decrement would overflow");
        }
        return -amount;
    }

    private static Step<byte[]> multiGet(List<Bytes> keys, Resp resp) {
        return Step.on(
                keys,
                Step.Reads.VALUE,
                view -> Resp.array(keys.stream().map(view::get).map(resp::value).toList()));
    }

    private static Step<byte[]> exists(List<Bytes> keys) {
        return Step.on(
                keys,
                Step.Reads.METADATA,
                view -> Resp.integer(keys.stream().filter(view::exists).count()));
    }

    static Step<byte[]> delete(List<Bytes> keys) {
        return Step.on(keys, Step.Reads.METADATA, view -> {
            List<Bytes> existing = keys.stream().distinct().filter(view::exists).toList();
            // An absent key is deleted too, so that an undo of an earlier deletion does not bring it back.
            keys.forEach(view::delete);
            return Resp.integer(existing.size());
        });
    }

    private static Step<byte[]> multiSet(Command command, boolean ifAllAbsent) {
        int count = command.arguments().size();
        command.expect(Math.max(2, count + count % 2), Integer.MAX_VALUE);
        List<Write> writes = new ArrayList<>();
        for (int at = 0; at < count; at += 2) {
            writes.add(Write.put(command.key(at), command.argument(at + 1)));
        }
        List<Bytes> keys = writes.stream().map(Write::key).toList();
        return Step.on(keys, ifAllAbsent ? Step.Reads.METADATA : Step.Reads.NOTHING, view -> {
            if (ifAllAbsent && keys.stream().anyMatch(view::exists)) {
                return Resp.integer(0);
            }
            writes.forEach(write -> view.put(write.key(), write.value(), null));
            return ifAllAbsent ? Resp.integer(1) : Resp.OK;
        });
    }

    private static Step<byte[]> increment(long delta, Bytes key) {
        return Step.on(key, Step.Reads.VALUE, view -> Resp.integer(view.increment(key, delta)));
    }

    private static Step<byte[]> type(Bytes key) {
        return Step.on(key, Step.Reads.METADATA, view -> Resp.line(view.exists(key) ? "+string" : "+none"));
    }

    private static Step<byte[]> getAndDelete(Bytes key, Resp resp) {
        return Step.on(key, Step.Reads.VALUE, view -> {
            Optional<Bytes> value = view.get(key);
            view.delete(key);
            return resp.value(value);
        });
    }

    /** RENAME, RENAMENX and COPY. The TTL or lease goes with the value. */
    private static Step<byte[]> copy(Command command, Ttls ttls) {
        boolean moves = !command.name().equals("COPY");
        Bytes source = command.expect(2, moves ? 2 : Integer.MAX_VALUE).key(0);
        Bytes target = command.key(1);
        for (int at = 2; at < command.arguments().size(); at++) {
            if (!command.option(at).equals("REPLACE")) {
                throw command.unsupported(at);
            }
        }
        Command.refuseIf(!moves && source.equals(target), "ERR source and destination objects are the same");
        boolean isRename = command.name().equals("RENAME");
        boolean replaces = isRename || command.arguments().size() > 2;
        return Step.on(List.of(source, target), Step.Reads.EVERYTHING, view -> {
            Optional<Bytes> value = view.peek(source);
            Command.refuseIf(value.isEmpty() && moves, "ERR no such key");
            boolean applies = value.isPresent() && !source.equals(target) && (replaces || !view.exists(target));
            if (applies) {
                view.put(target, value.get(), ttls.copyOf(view.expiry(source)));
                if (moves) {
                    view.delete(source);
                }
            }
            return isRename ? Resp.OK : Resp.integer(applies ? 1 : 0);
        });
    }
}
