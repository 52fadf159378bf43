package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.TransactionView;
import io.ringkv.gateway.net.Failures;
import io.ringkv.support.time.MajorityClock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The commands and arguments that concern the time to live. */
final class Ttls {
    private static final long SECOND_MILLIS = 1_000;

    /** Has passed whatever the clocks say. Clients delete a key with a deadline such as 1. */
    private static final long LONG_AGO_MILLIS =
            Instant.parse("2025-01-01T00:00:00Z").toEpochMilli();

    /** The options of SET and GETEX that take a time. */
    static final Set<String> UNITS = Set.of("EX", "PX", "EXAT", "PXAT");

    private final MajorityClock clock;

    Ttls(MajorityClock clock) {
        this.clock = clock;
    }

    /** Null if the time has passed. */
    private @Nullable Expiry expiry(long millis, boolean isAbsolute) {
        // Without an agreed time, the shard's leader decides whether a recent deadline has passed.
        long now = clock.agreedMillis().orElse(LONG_AGO_MILLIS);
        long left = Math.max(0, millis) - (isAbsolute ? now : 0);
        if (left <= 0) {
            return null;
        }
        return isAbsolute ? Expiry.at(Instant.ofEpochMilli(millis)) : Expiry.after(Duration.ofMillis(millis));
    }

    /** The expiry with which another key ends at the same time; null for none. */
    @Nullable
    Expiry copyOf(KeyExpiry source) {
        return source.lease()
                .map(Expiry::with)
                .or(() -> source.deadline().map(Expiry::at))
                .or(() -> source.remaining().map(left -> expiry(Math.max(1, left.toMillis()), false)))
                .orElse(null);
    }

    /** When a key ends, in milliseconds since 1970; {@link Long#MAX_VALUE} for never. */
    private static long endOf(KeyExpiry expiry, long now) {
        return expiry.deadline()
                .map(Instant::toEpochMilli)
                .or(() -> expiry.remaining().map(left -> now + left.toMillis()))
                .orElse(expiry.lease().isPresent() ? now : Long.MAX_VALUE);
    }

    /** Reads the time after one of the {@link #UNITS}; null if it has passed. */
    @Nullable
    Expiry option(Command command, int index, String unit) {
        long millis = millis(command, index, unit.startsWith("EX"));
        if (millis <= 0) {
            throw invalid(command);
        }
        return expiry(millis, unit.endsWith("AT"));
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
    Step<byte[]> expire(Command command) {
        Bytes key = command.expect(2, Integer.MAX_VALUE).key();
        Set<String> conditions = conditionsOf(command);
        long millis = Math.max(-1, givenMillis(command));
        Expiry expiry = expiryOf(command);
        return Step.on(key, conditions.isEmpty() ? Step.Reads.VALUE : Step.Reads.EVERYTHING, view -> {
            long now = clock.millis();
            long oldEnd = endOf(view.expiry(key), now);
            long newEnd = millis + (command.name().endsWith("AT") ? 0 : now);
            if (!view.exists(key) || !conditions.stream().allMatch(condition -> holds(condition, oldEnd, newEnd))) {
                return Resp.integer(0);
            }
            expireOrDelete(view, key, expiry);
            return Resp.integer(1);
        });
    }

    private static void expireOrDelete(TransactionView view, Bytes key, @Nullable Expiry expiry) {
        if (expiry != null) {
            view.expire(key, expiry);
        } else if (view.exists(key)) {
            view.delete(key);
        }
    }

    /** What a command of the EXPIRE family asks for; null if it deletes the key. */
    @Nullable
    Expiry expiryOf(Command command) {
        return expiry(givenMillis(command), command.name().endsWith("AT"));
    }

    private static long givenMillis(Command command) {
        return millis(command, 1, !command.name().startsWith("P"));
    }

    Step<byte[]> getAndExpire(Command command, Resp resp) {
        Bytes key = command.expect(1, Integer.MAX_VALUE).key();
        int count = command.arguments().size();
        boolean persists = count == 2 && command.option(1).equals("PERSIST");
        boolean expires = count == 3 && UNITS.contains(command.option(1));
        Command.refuseIf(count > 1 && !persists && !expires, "ERR syntax error");
        return Step.on(key, persists ? Step.Reads.EVERYTHING : Step.Reads.VALUE, view -> {
            Optional<Bytes> value = view.get(key);
            if (persists) {
                persist(view, key);
            } else if (expires && value.isPresent()) {
                expireOrDelete(view, key, option(command, 2, command.option(1)));
            }
            return resp.value(value);
        });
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

    private static boolean holds(String condition, long oldEnd, long newEnd) {
        return switch (condition) {
            case "NX" -> oldEnd == Long.MAX_VALUE;
            case "XX" -> oldEnd != Long.MAX_VALUE;
            case "GT" -> newEnd > oldEnd;
            default -> newEnd < oldEnd;
        };
    }

    static Step<byte[]> persist(Command command) {
        Bytes key = command.expect(1, 1).key();
        return Step.on(key, Step.Reads.EVERYTHING, view -> Resp.integer(persist(view, key) ? 1 : 0));
    }

    private static boolean persist(TransactionView view, Bytes key) {
        boolean expires = endOf(view.expiry(key), 0) != Long.MAX_VALUE;
        if (expires) {
            view.expire(key, null);
        }
        return expires;
    }

    /** TTL, PTTL, EXPIRETIME and PEXPIRETIME. */
    Step<byte[]> ttl(Command command) {
        Bytes key = command.expect(1, 1).key();
        return Step.on(key, Step.Reads.EXPIRY, view -> reply(command, view.exists(key) ? view.expiry(key) : null));
    }

    /** The reply to one of these, where null stands for an absent key. */
    byte[] reply(Command command, @Nullable KeyExpiry expiry) {
        long now = clock.millis();
        if (expiry == null || endOf(expiry, now) == Long.MAX_VALUE) {
            return Resp.integer(expiry == null ? -2 : -1);
        }
        long millis = Math.max(0, endOf(expiry, now) - (command.name().endsWith("TTL") ? now : 0));
        long unit = command.name().startsWith("P") ? 1 : SECOND_MILLIS;
        return Resp.integer((millis + unit / 2) / unit);
    }

    /** The reply to TIME. */
    byte[] time() {
        long micros = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
        return Resp.array(
                List.of(Resp.bulk(Long.toString(micros / 1_000_000)), Resp.bulk(Long.toString(micros % 1_000_000))));
    }
}
