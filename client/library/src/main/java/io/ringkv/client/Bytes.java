package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An immutable byte sequence, used for keys and values. Compares as unsigned bytes, which is the order of a scan.
 *
 * <p>Thread-safe, and usable as a set element or map key.
 */
public final class Bytes implements Comparable<Bytes> {

    private static final Bytes EMPTY = new Bytes(new byte[0]);
    private static final int PRINTED_BYTES = 64;

    private final byte[] array;

    private Bytes(byte[] array) {
        this.array = array;
    }

    /** Returns the empty sequence. */
    public static Bytes empty() {
        return EMPTY;
    }

    /** Copies the array. */
    public static Bytes copyOf(byte[] array) {
        return array.length == 0 ? EMPTY : new Bytes(array.clone());
    }

    /** Wraps the array without copying it. The caller must not modify the array afterwards. */
    public static Bytes wrap(byte[] array) {
        return array.length == 0 ? EMPTY : new Bytes(array);
    }

    /** Encodes the text as UTF-8. */
    public static Bytes utf8(String text) {
        return wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Encodes a {@code String} argument as UTF-8. Unlike {@link #utf8}, it does not replace an unpaired surrogate with
     * a question mark, which would make different strings the same key.
     *
     * @throws RingKvException INVALID_ARGUMENT
     */
    static Bytes ofText(String text) {
        int index = 0;
        while (index < text.length()) {
            int codePoint = text.codePointAt(index);
            if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
                throw new RingKvException(
                        ErrorCode.INVALID_ARGUMENT,
                        "The string has an unpaired surrogate at index " + index + ", which UTF-8 cannot encode");
            }
            index += Character.charCount(codePoint);
        }
        return utf8(text);
    }

    /** Returns the number of bytes. */
    public int size() {
        return array.length;
    }

    /** Whether there are no bytes. */
    public boolean isEmpty() {
        return array.length == 0;
    }

    /**
     * Returns the byte at the index.
     *
     * @throws IndexOutOfBoundsException if there is none at the index
     */
    public byte at(int index) {
        return array[index];
    }

    /** Returns a copy of the bytes. */
    public byte[] toByteArray() {
        return array.clone();
    }

    /** Returns the backing array, which must not be modified. */
    byte[] array() {
        return array;
    }

    /** Returns a read-only view of the bytes, without copying them. */
    public ByteBuffer asByteBuffer() {
        return ByteBuffer.wrap(array).asReadOnlyBuffer();
    }

    /** Decodes the bytes as UTF-8, replacing malformed input with U+FFFD. */
    public String toUtf8() {
        return new String(array, StandardCharsets.UTF_8);
    }

    /** Decodes the bytes as UTF-8; empty if they are not valid UTF-8. */
    public Optional<String> asUtf8() {
        try {
            // The decoder is much slower on a read-only buffer.
            return Optional.of(StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(array))
                    .toString());
        } catch (CharacterCodingException e) {
            return Optional.empty();
        }
    }

    /** Whether this sequence starts with the prefix. */
    public boolean startsWith(Bytes prefix) {
        return array.length >= prefix.array.length
                && Arrays.equals(array, 0, prefix.array.length, prefix.array, 0, prefix.array.length);
    }

    /** Returns the smallest sequence greater than this one: these bytes followed by a zero byte. */
    public Bytes successor() {
        return new Bytes(Arrays.copyOf(array, array.length + 1));
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(array, other.array);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Bytes bytes && Arrays.equals(array, bytes.array);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(array);
    }

    /**
     * Returns the text if it is short, valid UTF-8 and free of control characters; otherwise the first bytes in
     * hexadecimal, and the size.
     */
    @Override
    public String toString() {
        Optional<String> text = array.length <= PRINTED_BYTES ? asUtf8() : Optional.empty();
        if (text.isPresent() && text.get().chars().noneMatch(Character::isISOControl)) {
            return text.get();
        }
        int shown = Math.min(array.length, PRINTED_BYTES / 2);
        return "0x" + HexFormat.of().formatHex(array, 0, shown) + (shown < array.length ? "..." : "") + " ("
                + array.length + " bytes)";
    }
}
