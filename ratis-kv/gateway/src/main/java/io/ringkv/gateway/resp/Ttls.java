package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expiry;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.net.Failures;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** The commands and arguments that concern the time to live. */
final class Ttls {
    private static final long SECOND_MILLIS = 1_000;

    private Ttls() {}

    /** Rounds up to the shortest TTL that a shard takes. */
    static Expiry expiry(long millis) {
        return Expiry.after(Duration.ofMillis(Math.max(Limits.MIN_TTL_MILLIS, millis)));
    }

    static long positiveMillis(Command command, int index, boolean inSeconds) {
        long millis = millis(command, index, inSeconds);
        if (millis <= 0) {
            throw invalid(command);
        }
        return millis;
    }

    private static long millis(Command command, int index, boolean inSeconds) {
        try {
            return Math.multiplyExact(command.integer(index), inSeconds ? SECOND_MILLIS : 1);
        } catch (ArithmeticException e) {
            throw invalid(command);
        }
    }

    private static Command.Refusal invalid(Command command) {
        return new Command.Refusal(
                "ERR invalid expire time in '" + command.name().toLowerCase(Locale.ROOT) + "' command");
    }

    /** EXPIRE, PEXPIRE, EXPIREAT and PEXPIREAT. */
    static Step<byte[]> expire(Command command, InstantSource clock) {
        Bytes key = command.expect(2, Integer.MAX_VALUE).key();
        Set<String> conditions = conditionsOf(command);
        long millis = millisFromNow(command, clock);
        Expiry expiry = expiry(millis);
        return Step.on(key, conditions.isEmpty() ? Step.Reads.VALUE : Step.Reads.EXPIRY, view -> {
            long left = view.remaining(key).map(Duration::toMillis).orElse(Long.MAX_VALUE);
            if (!view.exists(key) || !conditions.stream().allMatch(condition -> holds(condition, left, millis))) {
                return Resp.integer(0);
            }
            if (millis > 0) {
                view.expire(key, expiry);
            } else {
                view.delete(key);
            }
            return Resp.integer(1);
        });
    }

    /** The TTL that a command of the EXPIRE family asks for; not positive if it deletes the key. */
    static long millisFromNow(Command command, InstantSource clock) {
        long given = Math.max(0, millis(command, 1, !command.name().startsWith("P")));
        return given - (command.name().endsWith("AT") ? clock.millis() : 0);
    }

    private static Set<String> conditionsOf(Command command) {
        Set<String> conditions = new HashSet<>();
        for (int at = 2; at < command.arguments().size(); at++) {
            if (!Set.of("NX", "XX", "GT", "LT").contains(command.option(at))) {
                throw new Command.Refusal("ERR Unsupported option " + Failures.quoted(command.option(at)));
            }
            conditions.add(command.option(at));
        }
        if (conditions.contains("NX") && conditions.size() > 1) {
            throw new Command.Refusal("ERR NX and XX, GT or LT options at the same time are not compatible");
        } else if (conditions.containsAll(Set.of("GT", "LT"))) {
            throw new Command.Refusal("ERR GT and LT options at the same time are not compatible");
        }
        return conditions;
    }

    private static boolean holds(String condition, long leftMillis, long newMillis) {
        return switch (condition) {
            case "NX" -> leftMillis == Long.MAX_VALUE;
            case "XX" -> leftMillis != Long.MAX_VALUE;
            case "GT" -> newMillis > leftMillis;
            default -> newMillis < leftMillis;
        };
    }

    static Step<byte[]> persist(Command command) {
        Bytes key = command.expect(1, 1).key();
        return Step.on(key, Step.Reads.EXPIRY, view -> {
            if (view.remaining(key).isEmpty()) {
                return Resp.integer(0);
            }
            view.expire(key, null);
            return Resp.integer(1);
        });
    }

    /** TTL and PTTL. */
    static Step<byte[]> ttl(Command command) {
        Bytes key = command.expect(1, 1).key();
        return Step.on(key, Step.Reads.EXPIRY, view -> reply(command, view.exists(key), view.remaining(key)));
    }

    /** The reply to TTL or PTTL. */
    static byte[] reply(Command command, boolean exists, Optional<Duration> remaining) {
        long unit = command.name().equals("TTL") ? SECOND_MILLIS : 1;
        return Resp.integer(
                remaining.map(left -> (left.toMillis() + unit / 2) / unit).orElse(exists ? -1L : -2L));
    }
}
