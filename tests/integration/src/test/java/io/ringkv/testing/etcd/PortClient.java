package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchGrpc;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.rpc.etcd.NewWatch;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A connection to one etcd port, over gRPC and over JSON. */
final class PortClient implements AutoCloseable {
    static final Duration WAIT = Duration.ofSeconds(90);

    final String address;
    private final EventLoops loops;
    private final ManagedChannel connection;
    private final Metadata headers = new Metadata();

    PortClient(EmbeddedCluster cluster, String server, String port) {
        this(cluster, server, port, Optional.empty());
    }

    PortClient(EmbeddedCluster cluster, String server, String port, Optional<TlsOptions> tls) {
        this(Objects.requireNonNull(cluster.server(server).gateway().addresses().get(port)), tls);
    }

    PortClient(String address, Optional<TlsOptions> tls) {
        this.address = address;
        loops = ClientTls.apply(tls, () -> EventLoops.start(1, "etcd-test"));
        connection = Channels.open(HostPort.parse(address), loops, loops.group());
    }

    /** Runs {@code ringkv} as an admin, and returns what it prints. */
    static String command(EmbeddedCluster cluster, int exitCode, String words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        String[] arguments = (words + " --timeout 90s").split(" ", -1);
        CliContext context = new CliContext(
                InputStream.nullInputStream(),
                out,
                out,
                Map.of("RINGKV_ENDPOINTS", cluster.endpoints()),
                false,
                false,
                options -> cluster.client(),
                true);
        int actual = Main.commandLineFor(context, arguments).execute(arguments);
        assertThat(actual)
                .as("%s: %s", words, out.toString(StandardCharsets.UTF_8))
                .isEqualTo(exitCode);
        return out.toString(StandardCharsets.UTF_8);
    }

    static <T extends Message> T parse(String text, Class<T> type) {
        try {
            return TextFormat.parse(text, type);
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(e);
        }
    }

    void setHeader(String name, String value) {
        Metadata.Key<String> key = Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
        headers.discardAll(key);
        headers.put(key, value);
    }

    io.grpc.Channel channel() {
        return ClientInterceptors.intercept(connection, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static CallOptions options() {
        return CallOptions.DEFAULT.withDeadlineAfter(WAIT).withMaxInboundMessageSize(Integer.MAX_VALUE);
    }

    <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return ClientCalls.blockingUnaryCall(channel(), method, options(), request);
    }

    /** Calls with a request in protobuf's text format. */
    <Q extends Message, R> R ask(MethodDescriptor<Q, R> method, String request) {
        return call(
                method,
                parse(
                        request,
                        ((MethodDescriptor.ReflectableMarshaller<Q>) method.getRequestMarshaller()).getMessageClass()));
    }

    long put(String key, String value) {
        return call(
                        KVGrpc.getPutMethod(),
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setValue(ByteString.copyFromUtf8(value))
                                .build())
                .getHeader()
                .getRevision();
    }

    RangeResponse all() {
        return ask(KVGrpc.getRangeMethod(), "key: '\\0' range_end: '\\0'");
    }

    BlockingClientCall<WatchRequest, WatchResponse> watch(WatchCreateRequest request) throws Exception {
        var stream = ClientCalls.blockingBidiStreamingCall(channel(), WatchGrpc.getWatchMethod(), options());
        stream.write(WatchRequest.newBuilder().setCreateRequest(request).build());
        return stream;
    }

    /** Starts a watch, and waits until it is created. */
    BlockingClientCall<WatchRequest, WatchResponse> watch(String request) throws Exception {
        var stream = watch(parse(request, WatchCreateRequest.class));
        assertThat(stream.read()).matches(first -> first.getCreated() && !first.getCanceled());
        return stream;
    }

    /** Like {@link #watch(String)}, with the field {@code fragment}, which the generated stub lacks. */
    BlockingClientCall<WatchRequest, WatchResponse> watchInFragments(String request) throws Exception {
        var stream = watch(WatchCreateRequest.parseFrom(
                parse(request + " fragment: true", NewWatch.class).toByteString()));
        assertThat(stream.read().getCreated()).isTrue();
        return stream;
    }

    /** Posts JSON in which single quotes stand for double ones. */
    HttpResponse<Stream<String>> post(String path, String json, String... moreHeaders) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + address + path))
                .timeout(WAIT)
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        return HttpClient.newHttpClient()
                .send(
                        (moreHeaders.length == 0 ? request : request.headers(moreHeaders)).build(),
                        HttpResponse.BodyHandlers.ofLines());
    }

    /** Like {@link #post}, and returns the status and the body. */
    String json(String path, String json, String... moreHeaders) throws Exception {
        var response = post(path, json, moreHeaders);
        return response.statusCode() + " "
                + response.body().collect(Collectors.joining()).replace('"', '\'');
    }

    /** Closes the connection without waiting for its thread, which takes a second. */
    void closeLater() {
        connection.shutdownNow();
        loops.closeLater();
    }

    @Override
    public void close() {
        connection.shutdownNow();
        loops.close();
    }
}
