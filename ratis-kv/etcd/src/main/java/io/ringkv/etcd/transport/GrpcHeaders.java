package io.ringkv.etcd.transport;

import com.google.common.base.CharMatcher;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import io.ringkv.etcd.call.EtcdError;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the headers with which a gRPC call begins. Pure. */
final class GrpcHeaders {
    static final AsciiString CONTENT_TYPE = AsciiString.cached("content-type");
    static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString TIMEOUT = AsciiString.cached("grpc-timeout");
    private static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");
    /** The protocol allows eight digits, but some clients send more. */
    private static final int TIMEOUT_DIGITS_MAX = 15;

    private static final CharMatcher NO_DIGIT = CharMatcher.inRange('0', '9').negate();

    private static final Map<Character, ChronoUnit> UNITS = Map.of(
            'H',
            ChronoUnit.HOURS,
            'M',
            ChronoUnit.MINUTES,
            'S',
            ChronoUnit.SECONDS,
            'm',
            ChronoUnit.MILLIS,
            'u',
            ChronoUnit.MICROS,
            'n',
            ChronoUnit.NANOS);

    private GrpcHeaders() {}

    /** Returns OK for a gRPC call, and otherwise the status that tells a plain HTTP client of its failure. */
    static HttpResponseStatus httpStatus(Http2Headers headers) {
        AsciiString type = AsciiString.of(headers.get(CONTENT_TYPE, ""));
        if (!type.startsWith(GRPC) || (type.length() > GRPC.length() && "+;".indexOf(type.charAt(GRPC.length())) < 0)) {
            return HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE;
        }
        return AsciiString.contentEquals("POST", headers.method())
                ? HttpResponseStatus.OK
                : HttpResponseStatus.METHOD_NOT_ALLOWED;
    }

    static boolean namesCompression(Http2Headers headers) {
        return !AsciiString.contentEquals("identity", headers.get(ENCODING, "identity"));
    }

    /** Returns how long the client waits, or null if it has no deadline. */
    static @Nullable Duration timeout(Http2Headers headers) {
        CharSequence text = headers.get(TIMEOUT);
        if (text == null) {
            return null;
        }
        int digits = NO_DIGIT.indexIn(text);
        if (digits < 1
                || digits > TIMEOUT_DIGITS_MAX
                || digits != text.length() - 1
                || !UNITS.containsKey(text.charAt(digits))) {
            throw EtcdError.malformed("grpc-timeout is not a number with a unit");
        }

        return Duration.of(Long.parseLong(text, 0, digits, 10), UNITS.get(text.charAt(digits)));
    }
}
