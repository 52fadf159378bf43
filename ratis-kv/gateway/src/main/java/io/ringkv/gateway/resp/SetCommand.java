package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expiry;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.Write;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * A SET, SETEX, PSETEX or GETSET.
 *
 * @param write the key, the value and any TTL
 * @param ifAbsent NX
 * @param ifPresent XX
 * @param returnsOld GET
 * @param keepsTtl KEEPTTL
 * @param hasExpired whether the time of EXAT or PXAT has passed, so that the key is deleted
 */
record SetCommand(
        Write write, boolean ifAbsent, boolean ifPresent, boolean returnsOld, boolean keepsTtl, boolean hasExpired) {
    private static final Set<String> FLAGS = Set.of("NX", "XX", "GET", "KEEPTTL");

    static SetCommand of(Command command, Ttls ttls) {
        if (command.name().equals("GETSET")) {
            return new SetCommand(
                    Write.put(command.expect(2, 2).key(), command.argument(1)), false, false, true, false, false);
        } else if (!command.name().equals("SET")) {
            Write write = Write.put(command.expect(3, 3).key(), command.argument(2));
            Expiry ttl = ttls.option(command, 1, command.name().equals("SETEX") ? "EX" : "PX");
            return new SetCommand(write.expiring(ttl), false, false, false, false, false);
        }
        Write write = Write.put(command.expect(2, Integer.MAX_VALUE).key(), command.argument(1));
        Set<String> options = new HashSet<>();
        String unit = "";
        int timeAt = 0;
        int at = 2;
        while (at < command.arguments().size()) {
            String option = command.option(at++);
            if (Ttls.UNITS.contains(option) && (unit.isEmpty() || unit.equals(option))) {
                unit = option;
                timeAt = at++;
            } else if (FLAGS.contains(option)) {
                options.add(option);
            } else {
                throw Ttls.UNITS.contains(option)
                        ? new Command.Refusal("ERR syntax error")
                        : command.unsupported(at - 1);
            }
        }
        Command.refuseIf(
                options.containsAll(Set.of("NX", "XX")) || (options.contains("KEEPTTL") && !unit.isEmpty()),
                "ERR syntax error");
        Expiry expiry = unit.isEmpty() ? null : ttls.option(command, timeAt, unit);
        return new SetCommand(
                write.expiring(expiry),
                options.contains("NX"),
                options.contains("XX"),
                options.contains("GET"),
                options.contains("KEEPTTL"),
                !unit.isEmpty() && expiry == null);
    }

    private boolean appliesIf(boolean exists) {
        return exists ? !ifAbsent : !ifPresent;
    }

    private byte[] reply(Resp resp, boolean applied, Optional<Bytes> old) {
        return returnsOld ? resp.value(old) : applied ? Resp.OK : resp.value(Optional.empty());
    }

    Step<byte[]> step(Resp resp) {
        Bytes key = write.key();
        Step.Reads reads = ifAbsent || ifPresent || keepsTtl ? Step.Reads.METADATA : Step.Reads.NOTHING;
        return Step.on(key, returnsOld ? Step.Reads.VALUE : reads, view -> {
            Optional<Bytes> old = returnsOld ? view.get(key) : Optional.empty();
            if ((ifAbsent || ifPresent) && !appliesIf(view.exists(key))) {
                return reply(resp, false, old);
            }
            if (hasExpired) {
                view.delete(key);
            } else if (keepsTtl) {
                view.putKeepingExpiry(key, write.value());
            } else {
                view.put(key, write.value(), write.expiry());
            }
            return reply(resp, true, old);
        });
    }
}
