package io.ringkv.cli;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;

/** A key, a value, or the beginning of one, given as text on the command line. Stateless. */
public final class TextArgument {
    /** What Java makes of bytes that are no UTF-8: different ones would become the same key. */
    private static final char REPLACEMENT = '\uFFFD';

    private TextArgument() {}

    /**
     * Its bytes.
     *
     * @throws RingKvException INVALID_ARGUMENT if it is not what was typed
     */
    public static Bytes bytes(String argument) {
        if (argument.indexOf(REPLACEMENT) >= 0) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("\"" + argument + "\" is no UTF-8 text, or has the sign for what could not be read")
                    .advice(
                            "Type it where the locale is a UTF-8 one; commands with --base64 take what is no text as base64")
                    .build();
        }
        return Bytes.utf8(argument);
    }
}
