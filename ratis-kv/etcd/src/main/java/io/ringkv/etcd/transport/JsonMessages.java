package io.ringkv.etcd.transport;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Status;
import io.ringkv.client.Bytes;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.json.Json;
import io.ringkv.support.json.JsonTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The JSON form of etcd's messages and errors. */
final class JsonMessages {
    /** Each nested transaction takes three levels. */
    private static final int DEPTH_MAX = 48;

    private static final int ERROR_CHARACTERS_MAX = 200;
    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

    private JsonMessages() {}

    /** Converts the objects of a body into encoded requests. An empty body is one request without fields. */
    static List<byte[]> parse(Bytes body, Message prototype) {
        List<byte[]> requests = new ArrayList<>();
        for (Object object : body.isEmpty() ? List.of(Map.of()) : Json.parseAll(body, DEPTH_MAX)) {
            Message.Builder request = prototype.newBuilderForType();
            try {
                JsonFormat.parser()
                        .merge(
                                new String(
                                        JsonTree.line(known(object, prototype.getDescriptorForType())),
                                        StandardCharsets.UTF_8),
                                request);
            } catch (InvalidProtocolBufferException e) {
                String reason = String.valueOf(e.getMessage());
                throw EtcdError.other(
                        Status.INVALID_ARGUMENT,
                        "the request is not valid (keys and values are base64): "
                                + reason.substring(0, Math.min(reason.length(), ERROR_CHARACTERS_MAX)));
            }
            requests.add(request.build().toByteArray());
        }
        return requests;
    }

    /**
     * Drops unknown fields. The parser's own option for that would also turn a misspelled comparison into another one.
     */
    private static Object known(Object node, Descriptor type) {
        if (node instanceof List<?> list) {
            return list.stream().map(element -> known(element, type)).toList();
        }
        if (!(node instanceof Map<?, ?> object)) {
            return node;
        }
        Map<String, Object> fields = new LinkedHashMap<>();
        for (FieldDescriptor field : type.getFields()) {
            Object value = object.get(object.containsKey(field.getName()) ? field.getName() : field.getJsonName());
            if (value != null) {
                Object exact = value instanceof BigInteger ? value.toString() : value;
                fields.put(
                        field.getName(),
                        field.getType() == FieldDescriptor.Type.MESSAGE ? known(value, field.getMessageType()) : exact);
            }
        }
        return fields;
    }

    static byte[] print(Message reply, boolean isInStream) {
        StringBuilder text = new StringBuilder(isInStream ? "{\"result\":" : "");
        try {
            PRINTER.appendTo(reply, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.append(isInStream ? "}\n" : "").toString().getBytes(StandardCharsets.UTF_8);
    }

    static Response error(Status status) {
        String text = String.valueOf(status.getDescription());
        return Response.json(
                httpStatus(status),
                new TreeMap<>(Map.of(
                        "error", text, "message", text, "code", status.getCode().value())));
    }

    static byte[] streamError(Status status) {
        int code = status.getCode().value();
        return JsonTree.line(Map.of(
                "error",
                new TreeMap<>(Map.of(
                        "code",
                        code,
                        "grpc_code",
                        code,
                        "http_code",
                        httpStatus(status),
                        "message",
                        String.valueOf(status.getDescription())))));
    }

    private static int httpStatus(Status status) {
        return switch (status.getCode()) {
            case INVALID_ARGUMENT, OUT_OF_RANGE -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case FAILED_PRECONDITION -> 412;
            case RESOURCE_EXHAUSTED -> 429;
            case UNIMPLEMENTED -> 501;
            case UNAVAILABLE -> 503;
            default -> 500;
        };
    }
}
