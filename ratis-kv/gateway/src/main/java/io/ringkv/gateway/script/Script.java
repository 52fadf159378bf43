package io.ringkv.gateway.script;

import io.ringkv.client.Bytes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/**
 * One call of a script.
 *
 * @param nullReply how the connection's version of RESP encodes null
 */
public record Script(Bytes source, List<Bytes> keys, List<Bytes> arguments, byte[] nullReply) {
    /** The digest by which Redis clients name a script. */
    public static String sha1(Bytes text) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(text.toByteArray()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every Java runtime has SHA-1.", e);
        }
    }
}
