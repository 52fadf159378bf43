package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.Write;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands on keys as steps of a transaction, each of which yields its reply. */
final class CommandSteps {
    private CommandSteps() {}

    /** Returns null for any other command. */
    static @Nullable Step<byte[]> of(Command command, Resp resp, InstantSource clock) {
        return switch (command.name()) {
            case "GET" -> {
                Bytes key = command.expect(1, 1).key();
                yield Step.on(key, Step.Reads.VALUE, view -> resp.value(view.get(key)));
            }
            case "MGET" -> multiGet(command.keys(), resp);
            case "EXISTS" -> exists(command.keys());
            case "SET", "SETEX", "PSETEX" -> SetCommand.of(command, clock).step(resp);
            case "MSET" -> multiSet(command, false);
            case "MSETNX" -> multiSet(command, true);
            case "SETNX" -> multiSet(command.expect(2, 2), true);
            case "DEL" -> delete(command.keys());
            case "INCR", "DECR", "INCRBY", "DECRBY" -> increment(deltaOf(command), command.key());
            case "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT" -> Ttls.expire(command, clock);
            case "PERSIST" -> Ttls.persist(command);
            case "TTL", "PTTL" -> Ttls.ttl(command);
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
        return new Step<>(
                keys,
                Step.Reads.VALUE,
                view -> Resp.array(keys.stream().map(view::get).map(resp::value).toList()));
    }

    private static Step<byte[]> exists(List<Bytes> keys) {
        return new Step<>(
                keys,
                Step.Reads.METADATA,
                view -> Resp.integer(keys.stream().filter(view::exists).count()));
    }

    static Step<byte[]> delete(List<Bytes> keys) {
        return new Step<>(keys, Step.Reads.METADATA, view -> {
            List<Bytes> existing = keys.stream().distinct().filter(view::exists).toList();
            existing.forEach(view::delete);
            return Resp.integer(existing.size());
        });
    }

    private static Step<byte[]> multiSet(Command command, boolean ifAllAbsent) {
        int count = command.arguments().size();
        command.expect(Math.max(2, count + count % 2), Integer.MAX_VALUE);
        List<Write> writes = new ArrayList<>();
        for (int at = 0; at < count; at += 2) {
            writes.add(Write.put(command.argument(at), command.argument(at + 1)));
        }
        List<Bytes> keys = writes.stream().map(Write::key).toList();
        return new Step<>(keys, ifAllAbsent ? Step.Reads.METADATA : Step.Reads.NOTHING, view -> {
            if (ifAllAbsent && keys.stream().anyMatch(view::exists)) {
                return Resp.integer(0);
            }
            writes.forEach(write -> view.put(write.key(), write.value(), null));
            return ifAllAbsent ? Resp.integer(1) : Resp.OK;
        });
    }

    /** As in Redis, its error does not stop the other commands of a transaction. */
    private static Step<byte[]> increment(long delta, Bytes key) {
        return Step.on(key, Step.Reads.VALUE, view -> {
            try {
                return Resp.integer(view.increment(key, delta));
            } catch (RingKvException e) {
                if (e.code() != ErrorCode.NOT_A_COUNTER && e.code() != ErrorCode.COUNTER_OVERFLOW) {
                    throw e;
                }
                return Resp.error(e);
            }
        });
    }
}
