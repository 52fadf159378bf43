package io.ringkv.rpc.support;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.Failure;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Converts exceptions to and from failed gRPC calls. A failed call carries a gRPC status for generic tools and, in its
 * trailers, a {@link Failure} with the exact code.
 *
 * <p>A status without a Failure comes from gRPC or an intermediary. It is then unknown whether the request took effect,
 * unless the caller knows that it cannot have any.
 */
public final class FailureStatus {

    private static final Metadata.Key<Failure> FAILURE =
            Metadata.Key.of("ringkv-failure-bin", ProtoUtils.metadataMarshaller(Failure.getDefaultInstance()));

    /** Name of the detail that says what lies behind a failed call. */
    public static final String REASON = "reason";

    /** What a port that requires TLS tells a plaintext client, in the HTTP/2 frame that ends the connection. */
    public static final String TLS_REQUIRED = "the port requires TLS";

    private FailureStatus() {}

    /** The status of a call that fails with this exception; anything but a {@link RingKvException} is INTERNAL. */
    public static StatusRuntimeException toStatus(Throwable failure) {
        RingKvException exception = toException(failure);
        Metadata trailers = new Metadata();
        trailers.put(FAILURE, toMessage(exception));
        return Status.fromCodeValue(exception.code().grpcStatus().value())
                .withDescription(exception.getMessage())
                .withCause(failure)
                .asRuntimeException(trailers);
    }

    /** The message that carries the exception. */
    public static Failure toMessage(RingKvException exception) {
        return Failure.newBuilder()
                .setCode(exception.number())
                .setMessage(String.valueOf(exception.getMessage()))
                .setRetryAfterMillis((int) Math.min(exception.retryAfterMillis(), Integer.MAX_VALUE))
                .build();
    }

    /** The exception that the message carries. */
    public static RingKvException fromMessage(Failure failure) {
        return RingKvException.fromWire(failure.getCode(), failure.getMessage(), failure.getRetryAfterMillis());
    }

    /** Converts the failure of a call, using the sender's code and message if current and the gRPC status otherwise. */
    public static RingKvException toException(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        if (failure instanceof RingKvException exception) {
            return exception;
        }
        if (failure instanceof StatusRuntimeException status) {
            return fromStatus(status.getStatus(), status.getTrailers());
        }
        if (failure instanceof StatusException status) {
            return fromStatus(status.getStatus(), status.getTrailers());
        }

        return new RingKvException(ErrorCode.INTERNAL, "The call failed with an unexpected error", failure);
    }

    /**
     * Converts the failure of a call that changes state: OUTCOME_UNKNOWN if the call was interrupted after the request
     * may have arrived, otherwise the same as {@link #toException}.
     */
    public static RingKvException ofChange(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (!(cause instanceof StatusRuntimeException call) || !isInterrupted(call)) {
            return toException(failure);
        }
        return RingKvException.builder(ErrorCode.OUTCOME_UNKNOWN)
                .sentence("The call was interrupted")
                .reason(reasonOf(call.getStatus()))
                .build();
    }

    private static boolean isInterrupted(StatusRuntimeException call) {
        Metadata trailers = call.getTrailers();
        if (trailers != null && trailers.containsKey(FAILURE)) {
            return false;
        }
        Throwable root = rootOf(call.getStatus());
        boolean isUnsent = root instanceof ConnectException
                || root instanceof NoRouteToHostException
                || root instanceof UnknownHostException
                || tlsFailureOf(call.getStatus()) instanceof SSLHandshakeException;
        Status.Code status = call.getStatus().getCode();
        return !isUnsent && (status == Status.Code.UNAVAILABLE || status == Status.Code.CANCELLED);
    }

    /** Converts the status and trailers of a failed call. */
    public static RingKvException fromStatus(Status status, @Nullable Metadata trailers) {
        Failure failure = trailers == null ? null : trailers.get(FAILURE);
        if (failure != null) {
            return fromMessage(failure);
        }
        String reason = reasonOf(status);
        if (reason.contains(TLS_REQUIRED)) {
            return RingKvException.builder(ErrorCode.TLS_REQUIRED)
                    .sentence("The port requires TLS")
                    .detail(REASON, TLS_REQUIRED)
                    .build();
        }
        SSLException tls = tlsFailureOf(status);
        if (tls != null) {
            String problem = tls instanceof NotSslRecordException ? "the port does not use TLS" : reason;
            return RingKvException.builder(ErrorCode.TLS_HANDSHAKE_FAILED)
                    .sentence("The TLS handshake failed")
                    .reason(problem)
                    .detail(REASON, problem)
                    .build();
        }
        ErrorCode code = isTooLarge(status) ? ErrorCode.FRAME_TOO_LARGE : codeOf(status.getCode());
        return RingKvException.builder(code)
                .sentence("The call ended with gRPC status " + status.getCode())
                .reason(reason)
                .detail(REASON, reason.isEmpty() ? code.name() : reason)
                .build();
    }

    /** A connection that was closed, or whose handshake took too long, says nothing about certificates. */
    private static @Nullable SSLException tlsFailureOf(Status status) {
        for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof SSLException tls) {
                boolean isClosed =
                        tls instanceof SslClosedEngineException || rootOf(status) instanceof ClosedChannelException;
                return isClosed || tls instanceof SslHandshakeTimeoutException ? null : tls;
            }
        }
        return null;
    }

    /** Why a call got no answer, in a few words that stay the same from one attempt to the next. */
    public static String briefly(RingKvException failure) {
        if (failure.code() == ErrorCode.OUTCOME_UNKNOWN) {
            return "no answer in time";
        }
        return isOtherProtocol(failure)
                ? "this is not the port of a RingKV process for such calls"
                : failure.details().getOrDefault(REASON, failure.code().name());
    }

    /** Whether a call failed because of certificates, or because only one side uses TLS. */
    public static boolean isTlsMismatch(RingKvException failure) {
        return failure.code() == ErrorCode.TLS_REQUIRED || failure.code() == ErrorCode.TLS_HANDSHAKE_FAILED;
    }

    /** gRPC uses the status of overload for this, although the message will not fit on a later attempt either. */
    private static boolean isTooLarge(Status status) {
        return status.getCode() == Status.Code.RESOURCE_EXHAUSTED
                && reasonOf(status).contains("exceeds maximum size");
    }

    /**
     * Whether a call failed because its port serves other gRPC services, or does not speak HTTP/2 at all. RingKV's own
     * refusals do not count; only a failure that gRPC reported has a {@link #REASON}.
     */
    public static boolean isOtherProtocol(RingKvException failure) {
        String reason = failure.details().get(REASON);
        return reason != null
                && (failure.code() == ErrorCode.OPERATION_UNSUPPORTED
                        || reason.contains("First received frame was not SETTINGS"));
    }

    /** Whether a port answered with "HTTP/", which Netty reports in hexadecimal, or offered TLS without HTTP/2. */
    public static boolean isHttpPort(RingKvException failure) {
        String reason = failure.details().getOrDefault(REASON, "");
        return reason.contains("485454502f") || reason.contains("Failed ALPN negotiation");
    }

    /** Returns the root cause, such as a refused connection, which says more than the exceptions that wrap it. */
    @SuppressWarnings("ReferenceEquality")
    private static @Nullable Throwable rootOf(Status status) {
        Throwable root = status.getCause();
        while (root != null && root.getCause() != null && root.getCause() != root) {
            root = root.getCause();
        }
        return root;
    }

    private static String reasonOf(Status status) {
        Throwable root = rootOf(status);
        String description = status.getDescription() == null ? "" : status.getDescription();
        if (root == null || root.getMessage() == null || root.getMessage().isBlank()) {
            return description;
        }
        return root instanceof UnknownHostException ? "unknown host " + root.getMessage() : root.getMessage();
    }

    private static ErrorCode codeOf(Status.Code status) {
        return switch (status) {
            case OK, CANCELLED, UNKNOWN, ABORTED, DATA_LOSS, INTERNAL -> ErrorCode.INTERNAL;
            case INVALID_ARGUMENT, OUT_OF_RANGE, FAILED_PRECONDITION, ALREADY_EXISTS -> ErrorCode.INVALID_ARGUMENT;
            case NOT_FOUND -> ErrorCode.NOT_FOUND;
            case UNIMPLEMENTED -> ErrorCode.OPERATION_UNSUPPORTED;
            case PERMISSION_DENIED, UNAUTHENTICATED -> ErrorCode.FORBIDDEN;
            case RESOURCE_EXHAUSTED -> ErrorCode.OVERLOADED;
            case UNAVAILABLE -> ErrorCode.UNAVAILABLE;
            case DEADLINE_EXCEEDED -> ErrorCode.OUTCOME_UNKNOWN;
        };
    }
}
