package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.net.Failures;
import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The words of a command.
 *
 * @param name its first word, in upper case
 * @param arguments the further words
 */
record Command(String name, List<Bytes> arguments) {
    private static final Pattern INTEGER = Pattern.compile("-?[0-9]{1,19}");

    /** A mistake in a command. The message is the error reply, worded as by Redis. */
    static final class Refusal extends RuntimeException {
        private static final long serialVersionUID = 1L;

        /** Whether Redis finds the mistake when it queues the command, and not only when it runs it. */
        final boolean abortsTransaction;

        Refusal(String message) {
            this(message, false);
        }

        Refusal(String message, boolean abortsTransaction) {
            super(message, null, false, false);
            this.abortsTransaction = abortsTransaction;
        }
    }

    static Command of(List<Bytes> words) {
        return new Command(upperCase(words.get(0)), words.subList(1, words.size()));
    }

    private static String upperCase(Bytes word) {
        return word.toUtf8().toUpperCase(Locale.ROOT);
    }

    Command expect(int fewest, int most) {
        if (arguments.size() < fewest || arguments.size() > most) {
            throw new Refusal(
                    "ERR wrong number of arguments for " + Failures.quoted(name.toLowerCase(Locale.ROOT)) + " command",
                    true);
        }
        return this;
    }

    Bytes argument(int index) {
        if (index >= arguments.size()) {
            throw new Refusal("ERR syntax error");
        }
        return arguments.get(index);
    }

    Bytes key() {
        LimitChecks.checkKeyLength(argument(0).size());
        return argument(0);
    }

    /** All arguments as keys. */
    List<Bytes> keys() {
        expect(1, Integer.MAX_VALUE);
        if (arguments.size() > Limits.MAX_GET_KEYS) {
            throw new RingKvException(
                    ErrorCode.BATCH_TOO_MANY_KEYS,
                    "The command has " + arguments.size() + " keys; the limit is " + Limits.MAX_GET_KEYS);
        }
        arguments.forEach(key -> LimitChecks.checkKeyLength(key.size()));
        return arguments;
    }

    /** An argument in upper case. */
    String option(int index) {
        return upperCase(argument(index));
    }

    long integer(int index) {
        String text = argument(index).toUtf8();
        if (!INTEGER.matcher(text).matches() || new BigInteger(text).bitLength() >= Long.SIZE) {
            throw new Refusal("ERR value is not an integer or out of range");
        }
        return Long.parseLong(text);
    }

    Refusal unsupported(int index) {
        return new Refusal("ERR syntax error, RingKV does not support " + Failures.quoted(name + " " + option(index)));
    }
}
