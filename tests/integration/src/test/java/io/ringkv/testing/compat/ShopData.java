package io.ringkv.testing.compat;

import java.net.http.HttpResponse;
import java.util.List;
import java.util.stream.Stream;

/**
 * The tenant {@code shop} of the fixture {@code mirrors}, which needs feature level 6. It has no port of its own, so
 * its users reach it by their full names. The user ann has a password, and app has none and signs in by certificate.
 * Both may use the keys from a to c.
 */
final class ShopData {
    static final String ETCD = "127.0.0.1:" + (NodeData.BASE_PORT + 5);

    /** A read within the users' rights, and one outside. */
    static final List<String> READS = List.of("kv/range {'key':'YQ=='}", "kv/range {'key':'Yw=='}");

    private static final String PASSWORD = "fixture-password";

    private ShopData() {}

    /** Call it after the tenant has been created with its root user. */
    static void write() {
        String root = signIn("root");
        for (String request : List.of(
                "kv/put {'key':'YQ==','value':'c2hvcA=='}",
                "auth/role/add {'name':'orders'}",
                "auth/role/grant {'name':'orders','perm':{'permType':'READWRITE','key':'YQ==','range_end':'Yw=='}}",
                "auth/user/add {'name':'ann','password':'" + PASSWORD + "'}",
                "auth/user/grant {'user':'ann','role':'orders'}",
                "auth/user/add {'name':'app','options':{'no_password':true}}",
                "auth/user/grant {'user':'app','role':'orders'}")) {
            post(root, request);
        }
    }

    /** Adds a revision that leaves the results of {@link #READS} as they are. */
    static void put() {
        post(signIn("ann"), "kv/put {'key':'Yg=='}");
    }

    /** What the user with a password gets for {@link #READS}. */
    static List<String> describeAccess() {
        String token = signIn("ann");
        return READS.stream().map(read -> result(send(token, read).body())).toList();
    }

    /** The value in a reply, or the message of a refusal. */
    static String result(String reply) {
        return Stream.of("value", "message")
                .flatMap(field -> EtcdInterfaces.strings(field, reply))
                .findFirst()
                .orElse(reply);
    }

    private static String signIn(String user) {
        String reply = post("", "auth/authenticate {'name':'shop/%s','password':'%s'}".formatted(user, PASSWORD));
        return EtcdInterfaces.strings("token", reply).findFirst().orElseThrow();
    }

    private static String post(String token, String request) {
        HttpResponse<String> reply = send(token, request);
        if (reply.statusCode() != 200) {
            throw new IllegalStateException(request + " was refused: " + reply.body());
        }
        return reply.body();
    }

    private static HttpResponse<String> send(String token, String request) {
        return PortRequests.http(
                ETCD, "POST /v3/" + request.replace('\'', '"'), token, HttpResponse.BodyHandlers.ofString());
    }
}
