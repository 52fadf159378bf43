package io.ringkv.process.tls;

import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoField;
import java.util.Locale;

/**
 * When a certificate was issued. RingKV's CA backdates the validity, so it writes the time as the start of X.509's
 * private key usage period. For any other certificate, the start of the validity counts.
 */
final class IssueTime {
    static final String EXTENSION = "2.5.29.16";

    private static final byte SEQUENCE = 0x30;
    private static final byte NOT_BEFORE = (byte) 0x80;

    /** The tags and lengths of the extension's octet string, of its sequence, and of the time. */
    private static final int HEADER_BYTES = 6;

    private static final DateTimeFormatter FORMAT = new DateTimeFormatterBuilder()
            .appendPattern("yyyyMMddHHmmss")
            .appendFraction(ChronoField.MILLI_OF_SECOND, 0, 3, true)
            .appendLiteral('Z')
            .toFormatter(Locale.ROOT);

    private IssueTime() {}

    /** The value of the extension, in DER. */
    static byte[] encode(Instant issued) {
        byte[] time = FORMAT.format(issued.atOffset(ZoneOffset.UTC)).getBytes(StandardCharsets.US_ASCII);
        return Bytes.concat(new byte[] {SEQUENCE, (byte) (time.length + 2), NOT_BEFORE, (byte) time.length}, time);
    }

    static Instant of(X509Certificate certificate) {
        Instant valid = certificate.getNotBefore().toInstant();
        byte[] value = certificate.getExtensionValue(EXTENSION);
        if (value == null || value.length < HEADER_BYTES || value[HEADER_BYTES - 2] != NOT_BEFORE) {
            return valid;
        }
        try {
            String time = new String(value, HEADER_BYTES, value.length - HEADER_BYTES, StandardCharsets.US_ASCII);
            return LocalDateTime.parse(time, FORMAT).toInstant(ZoneOffset.UTC);
        } catch (DateTimeParseException ofAnotherCa) {
            return valid;
        }
    }
}
