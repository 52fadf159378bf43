package io.ringkv.cli.transfer.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.client.Bytes;
import io.ringkv.common.text.TextEncoding;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the input for the parsers, and encodes their keys and values for the store.
 *
 * @param input the bytes
 * @param charset their encoding; null if each byte is one character and is stored as it is
 */
record InputText(ImportInput input, @Nullable Charset charset) {
    /**
     * Replaces bytes that cannot be decoded. No valid text has a lone surrogate, so {@link #bytes} finds it, and by
     * then its line is known.
     */
    private static final String UNDECODABLE = String.valueOf(Character.MAX_LOW_SURROGATE);

    /** Starts a pass after the byte order mark; see {@link ImportInput#open}. */
    Reader open(boolean preview) throws IOException {
        CharsetDecoder decoder = (charset == null ? ISO_8859_1 : charset)
                .newDecoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .onUnmappableCharacter(CodingErrorAction.REPLACE)
                .replaceWith(UNDECODABLE);
        return TextEncoding.reader(input.open(preview), decoder);
    }

    /** The bytes to store for a key or value in the given line. */
    Bytes bytes(String text, long line) {
        if (charset == null) {
            byte[] bytes = text.getBytes(ISO_8859_1);
            if (!new String(bytes, ISO_8859_1).equals(text)) {
                throw InputMessages.malformed(
                        line,
                        "has an escape for a character that is not a byte",
                        "Pass another --encoding than binary");
            }
            return Bytes.wrap(bytes);
        }
        for (int i = 0; i < text.length(); i++) {
            // Java would encode a lone surrogate as a question mark, and different keys would become one.
            if (Character.isSurrogate(text.charAt(i)) && !Character.isSupplementaryCodePoint(text.codePointAt(i++))) {
                throw InputMessages.malformed(
                        line,
                        text.contains(UNDECODABLE)
                                ? "is not valid " + charset.name()
                                : "is not valid Unicode: it contains a lone surrogate",
                        "If the input has another encoding, name it, as in --encoding windows-1252");
            }
        }
        return Bytes.utf8(text);
    }

    /** The text as a person reads it, for messages and for comparing names. */
    String readable(String text) {
        return charset == null ? new String(text.getBytes(ISO_8859_1), UTF_8) : text;
    }
}
