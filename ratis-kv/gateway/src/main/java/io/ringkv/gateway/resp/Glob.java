package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** A pattern of SCAN's option MATCH, with {@code *}, {@code ?}, {@code [a-z]}, {@code [^a]} and backslash escapes. */
final class Glob {
    /** Bounds the work of a match, which is at most the length of the key times this. */
    private static final int ELEMENTS_MAX = 256;

    private static final int BYTE_VALUES = 256;

    /** Stands for {@code *}, and is compared by identity. */
    private final BitSet star = new BitSet();

    private final ByteArrayOutputStream literal = new ByteArrayOutputStream();

    /** What follows the literal prefix: the bytes that each position allows. */
    private final List<BitSet> elements = new ArrayList<>();

    Glob(Bytes pattern) {
        int at = 0;
        while (at < pattern.size()) {
            int c = pattern.at(at++) & 0xff;
            BitSet allowed = c == '*' ? star : new BitSet();
            if (c == '?') {
                allowed.set(0, BYTE_VALUES);
            } else if (c == '[') {
                at = readClass(pattern, at, allowed);
            } else if (c != '*') {
                c = c == '\\' && at < pattern.size() ? pattern.at(at++) & 0xff : c;
                allowed.set(c);
            }
            if (elements.isEmpty() && allowed.cardinality() == 1) {
                literal.write(allowed.nextSetBit(0));
            } else if (elements.size() < ELEMENTS_MAX) {
                elements.add(allowed);
            } else {
                throw new Command.Refusal(
                        "ERR the pattern has more than " + ELEMENTS_MAX + " characters from its first wildcard on");
            }
        }
    }

    /** Reads up to the closing bracket, and returns the index after it. */
    private static int readClass(Bytes pattern, int from, BitSet allowed) {
        boolean isNegated = from < pattern.size() && pattern.at(from) == '^';
        int at = isNegated ? from + 1 : from;
        while (at < pattern.size() && pattern.at(at) != ']') {
            at += pattern.at(at) == '\\' && at + 1 < pattern.size() ? 1 : 0;
            int low = pattern.at(at++) & 0xff;
            int high = low;
            if (at + 1 < pattern.size() && pattern.at(at) == '-' && pattern.at(at + 1) != ']') {
                high = pattern.at(at + 1) & 0xff;
                at += 2;
            }
            allowed.set(Math.min(low, high), Math.max(low, high) + 1);
        }
        if (isNegated) {
            allowed.flip(0, BYTE_VALUES);
        }
        return at + 1;
    }

    /** What every match begins with. */
    Bytes prefix() {
        return Bytes.wrap(literal.toByteArray());
    }

    /** Whether a key that has the prefix matches. Only the last star is ever tried again. */
    @SuppressWarnings("ReferenceEquality") // An empty class equals the star.
    boolean matches(Bytes key) {
        int at = literal.size();
        int element = 0;
        int starElement = -1;
        int starAt = 0;
        while (at < key.size()) {
            if (element < elements.size() && elements.get(element) == star) {
                starElement = element++;
                starAt = at;
            } else if (element < elements.size() && elements.get(element).get(key.at(at) & 0xff)) {
                element++;
                at++;
            } else if (starElement >= 0) {
                element = starElement + 1;
                at = ++starAt;
            } else {
                return false;
            }
        }
        return elements.stream().skip(element).allMatch(rest -> rest == star);
    }
}
