package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.TransactionView;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * The commands that compute with the bytes of a value. An absent key counts as empty, and a changed key keeps its
 * expiry.
 */
final class ValueSteps {
    private static final Pattern DECIMAL =
            Pattern.compile("[-+]?([0-9]{1,400}(\\.[0-9]{0,400})?|\\.[0-9]{1,400})([eE][-+]?[0-9]{1,3})?");

    /** Redis prints this many digits after the point. */
    private static final int DECIMAL_PLACES = 17;

    private ValueSteps() {}

    private static Bytes valueOf(TransactionView view, Bytes key) {
        return view.peek(key).orElse(Bytes.empty());
    }

    static Step<byte[]> length(Command command) {
        Bytes key = command.expect(1, 1).key();
        return Step.on(
                key, Step.Reads.VALUE, view -> Resp.integer(valueOf(view, key).size()));
    }

    static Step<byte[]> append(Command command) {
        Bytes key = command.expect(2, 2).key();
        return Step.on(
                key,
                Step.Reads.VALUE,
                view -> overwrite(view, key, valueOf(view, key).size(), command.argument(1)));
    }

    static Step<byte[]> setRange(Command command) {
        Bytes key = command.expect(3, 3).key();
        long offset = command.integer(1);
        Command.refuseIf(offset < 0, "ERR offset is out of range");
        Bytes part = command.argument(2);
        return Step.on(
                key,
                Step.Reads.VALUE,
                view -> part.isEmpty() ? Resp.integer(valueOf(view, key).size()) : overwrite(view, key, offset, part));
    }

    private static byte[] overwrite(TransactionView view, Bytes key, long offset, Bytes part) {
        Command.refuseIf(
                offset > Limits.MAX_VALUE_BYTES - part.size(),
                "ERR string exceeds maximum allowed size of " + Limits.MAX_VALUE_BYTES + " bytes");
        Bytes old = valueOf(view, key);
        byte[] value = Arrays.copyOf(old.toByteArray(), Math.max(old.size(), (int) offset + part.size()));
        part.asByteBuffer().get(value, (int) offset, part.size());
        view.putKeepingExpiry(key, Bytes.wrap(value));
        return Resp.integer(value.length);
    }

    /** Both ends are inclusive, and count from the end if they are negative. */
    static Step<byte[]> getRange(Command command) {
        Bytes key = command.expect(3, 3).key();
        long start = command.integer(1);
        long end = command.integer(2);
        return Step.on(key, Step.Reads.VALUE, view -> {
            Bytes value = valueOf(view, key);
            long from = start < 0 ? Math.max(0, value.size() + start) : start;
            long to = Math.min(value.size() - 1, end < 0 ? Math.max(0, value.size() + end) : end);
            if (from > to || (start < 0 && start > end)) {
                return Resp.bulk("");
            }
            view.reserve((int) (to - from));
            return Resp.bulk(Bytes.wrap(Arrays.copyOfRange(value.toByteArray(), (int) from, (int) to + 1)));
        });
    }

    static Step<byte[]> addDecimal(Command command) {
        Bytes key = command.expect(2, 2).key();
        BigDecimal amount = decimal(command.argument(1));
        return Step.on(key, Step.Reads.VALUE, view -> {
            BigDecimal sum = view.peek(key)
                    .map(ValueSteps::decimal)
                    .orElse(BigDecimal.ZERO)
                    .add(amount);
            Command.refuseIf(Double.isInfinite(sum.doubleValue()), "ERR increment would produce NaN or Infinity");
            Bytes text = Bytes.utf8(sum.setScale(DECIMAL_PLACES, RoundingMode.HALF_EVEN)
                    .stripTrailingZeros()
                    .toPlainString());
            view.putKeepingExpiry(key, text);
            return Resp.bulk(text);
        });
    }

    private static BigDecimal decimal(Bytes text) {
        Command.refuseIf(!DECIMAL.matcher(text.toUtf8()).matches(), "ERR value is not a valid float");
        return new BigDecimal(text.toUtf8());
    }
}
