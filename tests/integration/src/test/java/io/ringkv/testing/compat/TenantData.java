package io.ringkv.testing.compat;

import com.google.protobuf.ByteString;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.net.http.HttpResponse;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * The keyspace {@code tenant} of the fixture {@code nodes}, which needs feature level 4. It is protected, and has
 * limits, a value of almost 10 MiB, leases with owners, and a raised alarm.
 *
 * @param etcd the address of the keyspace's port
 */
record TenantData(RingKvClient client, String etcd) {
    static final String NAME = "tenant";

    static TenantData ofFirstNode(RingKvClient client) {
        return new TenantData(client, "127.0.0.1:" + (NodeData.BASE_PORT + 8));
    }

    private KeyspaceCalls keyspace() {
        return Shards.of(client).keyspace(NAME, PortRequests.TIMEOUT);
    }

    /** The users ann and bob may use the keys from a to c, and own the leases 1 and 2. */
    void write() {
        KeyspaceWriteOp.Builder large = KeyspaceWriteOp.newBuilder();
        large.getTxnBuilder()
                .addThenBuilder()
                .getPutBuilder()
                .setKey(ByteString.copyFromUtf8("large"))
                .setValue(ByteString.copyFromUtf8("x".repeat((10 << 20) - 100)));
        keyspace().write(large, new SplittableRandom(1)).join();
        post("", "kv/put {'key':'YQ==','value':'MQ=='}");
        for (String user : List.of("root", "ann", "bob")) {
            post("", "auth/role/add {'name':'%s'}".formatted(user));
            post(
                    "",
                    "auth/role/grant {'name':'%s','perm':{'permType':'READWRITE','key':'YQ==','range_end':'Yw=='}}"
                            .formatted(user));
            post("", "auth/user/add {'name':'%s','password':'secret'}".formatted(user));
            post("", "auth/user/grant {'user':'%s','role':'%<s'}".formatted(user));
        }
        post("", "auth/enable {}");
        post(signIn("ann"), "lease/grant {'ID':1,'TTL':86400}");
        post(signIn("bob"), "lease/grant {'ID':2,'TTL':86400}");
        post(signIn("root"), "maintenance/alarm {'action':'ACTIVATE','memberID':7,'alarm':'NOSPACE'}");
    }

    /** What a backup keeps too: the limits and the large value. */
    List<String> describeContent() {
        KeyspaceReadOp.Builder read = KeyspaceReadOp.newBuilder();
        read.getRangeBuilder().setLimit(1).getSpanBuilder().setStart(ByteString.copyFromUtf8("large"));
        byte[] value = keyspace().read(read).join().getEntries(0).getValue().toByteArray();
        KeyspaceLimits limits = keyspace().describe().join().getLimits();
        return List.of(
                "value of " + value.length + " bytes with hash " + Arrays.hashCode(value),
                "quota %d history %d operations %d request %d rate %d"
                        .formatted(
                                limits.getQuotaBytes(),
                                limits.getHistoryBytes(),
                                limits.getTxnOperations(),
                                limits.getRequestBytes(),
                                limits.getRequestsPerSecond()));
    }

    /** Whether a client without a user may read. */
    boolean isOpen() {
        return send("", "kv/range {'key':'YQ=='}").statusCode() == 200;
    }

    /** How the rights, the owners of the leases and the alarm decide ann's requests. */
    List<String> describeAccess() {
        String token = signIn("ann");
        return Stream.of(
                        "kv/range {'key':'YQ=='}",
                        "kv/range {'key':'Yw=='}",
                        "kv/put {'key':'YQ=='}",
                        "lease/keepalive {'ID':1}",
                        "lease/revoke {'ID':2}",
                        "auth/user/list {}")
                .map(request -> request + " | "
                        + EtcdInterfaces.strings("message", send(token, request).body())
                                .findFirst()
                                .orElse("OK"))
                .toList();
    }

    /** Returns the reply to a request that only an unprotected keyspace accepts. */
    String tryToDeleteRoot() {
        return send(signIn("root"), "auth/user/delete {'name':'root'}").body();
    }

    private String signIn(String user) {
        return EtcdInterfaces.strings(
                        "token", post("", "auth/authenticate {'name':'%s','password':'secret'}".formatted(user)))
                .findFirst()
                .orElseThrow();
    }

    private String post(String token, String request) {
        HttpResponse<String> reply = send(token, request);
        if (reply.statusCode() != 200) {
            throw new IllegalStateException(request + " was refused: " + reply.body());
        }
        return reply.body();
    }

    private HttpResponse<String> send(String token, String request) {
        return PortRequests.http(
                etcd, "POST /v3/" + request.replace('\'', '"'), token, HttpResponse.BodyHandlers.ofString());
    }
}
