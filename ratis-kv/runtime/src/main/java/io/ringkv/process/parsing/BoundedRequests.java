package io.ringkv.process.parsing;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.support.AliasingMarshaller;
import io.ringkv.rpc.support.FailureStatus;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes a service parse a request only after its caller and its {@link MessageBounds} have been checked. */
public final class BoundedRequests {
    /** Passes messages as their bytes. */
    public static final MethodDescriptor.Marshaller<byte[]> UNPARSED = new Unparsed();

    private BoundedRequests() {}

    /** A call's listener that is asked before a request is parsed. */
    public interface Precheck {
        /** Refuses a request of this size by throwing a {@link RingKvException}. */
        void beforeParsing(int bytes);
    }

    /**
     * Wraps the methods that take protobuf messages. Those that take bytes, or are wrapped already, stay as they are.
     *
     * @param bounds by the full name of the method
     */
    public static ServerServiceDefinition wrap(
            ServerServiceDefinition service, Function<String, MessageBounds> bounds) {
        ServerServiceDefinition.Builder wrapped =
                ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
        for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
            wrapped.addMethod(
                    wrap(method, bounds.apply(method.getMethodDescriptor().getFullMethodName())));
        }
        return wrapped.build();
    }

    @SuppressWarnings("unchecked") // a ServerCall never handles a request
    private static <Q, P> ServerMethodDefinition<?, P> wrap(ServerMethodDefinition<Q, P> method, MessageBounds bounds) {
        MethodDescriptor<Q, P> typed = method.getMethodDescriptor();
        if (!(typed.getRequestMarshaller() instanceof MethodDescriptor.PrototypeMarshaller<Q> marshaller
                && marshaller.getMessagePrototype() instanceof Message prototype)) {
            return method;
        }
        Function<byte[], Q> parser =
                bytes -> (Q) parse(prototype, bytes, bounds, marshaller instanceof AliasingMarshaller);
        return ServerMethodDefinition.create(
                typed.toBuilder(UNPARSED, typed.getResponseMarshaller()).build(),
                (call, headers) -> new ParsingListener<>(
                        call, method.getServerCallHandler().startCall((ServerCall<Q, P>) call, headers), parser));
    }

    private static Message parse(Message prototype, byte[] bytes, MessageBounds bounds, boolean aliases) {
        try {
            bounds.check(prototype.getDescriptorForType(), bytes, 0, bytes.length);
            CodedInputStream input = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
            input.enableAliasing(aliases);
            return prototype.getParserForType().parseFrom(input);
        } catch (InvalidProtocolBufferException e) {
            throw new RingKvException(ErrorCode.MALFORMED_FRAME, "The request cannot be parsed: " + e.getMessage());
        }
    }

    private static final class ParsingListener<Q> extends ServerCall.Listener<byte[]> {
        private final ServerCall<?, ?> call;
        private final ServerCall.Listener<Q> service;
        private final Function<byte[], Q> parser;
        /** A single request stays encoded until the service runs, so that many stalled calls hold no parsed ones. */
        private byte @Nullable [] waiting;

        private boolean isRefused;

        ParsingListener(ServerCall<?, ?> call, ServerCall.Listener<Q> service, Function<byte[], Q> parser) {
            this.call = call;
            this.service = service;
            this.parser = parser;
        }

        @Override
        public void onMessage(byte[] bytes) {
            if (isRefused) {
                return;
            }
            try {
                if (service instanceof Precheck precheck) {
                    precheck.beforeParsing(bytes.length);
                }
            } catch (RingKvException e) {
                refuse(e);
                return;
            }
            if (!call.getMethodDescriptor().getType().clientSendsOneMessage()) {
                deliver(bytes);
            } else if (waiting == null) {
                waiting = bytes;
            } else {
                refuse(new RingKvException(ErrorCode.MALFORMED_FRAME, "The method takes only one request"));
            }
        }

        private void deliver(byte[] bytes) {
            Q request;
            try {
                request = parser.apply(bytes);
            } catch (RingKvException e) {
                refuse(e);
                return;
            }
            service.onMessage(request);
        }

        private void refuse(RingKvException reason) {
            isRefused = true;
            waiting = null;
            StatusRuntimeException status = FailureStatus.toStatus(reason);
            call.close(status.getStatus(), Objects.requireNonNullElseGet(status.getTrailers(), Metadata::new));
        }

        @Override
        public void onHalfClose() {
            if (waiting != null) {
                deliver(waiting);
                waiting = null;
            }
            if (!isRefused) {
                service.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            service.onCancel();
        }

        @Override
        public void onComplete() {
            if (isRefused) {
                service.onCancel();
            } else {
                service.onComplete();
            }
        }

        @Override
        public void onReady() {
            if (!isRefused) {
                service.onReady();
            }
        }
    }

    private static final class Unparsed implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readNBytes(stream instanceof KnownLength ? stream.available() : Integer.MAX_VALUE);
            } catch (IOException e) {
                throw Status.INTERNAL
                        .withDescription("Cannot read a message")
                        .withCause(e)
                        .asRuntimeException();
            }
        }
    }
}
