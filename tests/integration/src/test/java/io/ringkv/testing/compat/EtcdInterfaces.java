package io.ringkv.testing.compat;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.ringkv.rpc.support.HostPort;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Describes the gRPC methods and JSON routes of an etcd port as sorted lines. The baselines quote the requests, so add
 * new ones and leave the others unchanged.
 */
final class EtcdInterfaces {
    /** Each line has a service and its methods. */
    static final String SERVICES = """
            etcdserverpb.KV Range Put DeleteRange Txn Compact RangeStream
            etcdserverpb.Watch Watch
            etcdserverpb.Lease LeaseGrant LeaseRevoke LeaseKeepAlive LeaseTimeToLive LeaseLeases
            etcdserverpb.Cluster MemberList
            etcdserverpb.Maintenance Status Alarm Defragment Hash HashKV Snapshot
            etcdserverpb.Auth Authenticate AuthStatus AuthEnable AuthDisable
            etcdserverpb.Auth UserAdd UserGet UserList UserDelete UserChangePassword UserGrantRole UserRevokeRole
            etcdserverpb.Auth RoleAdd RoleGet RoleList RoleDelete RoleGrantPermission RoleRevokePermission
            grpc.health.v1.Health Check Watch
            v3lockpb.Lock Lock Unlock
            v3electionpb.Election Campaign Proclaim Leader Observe Resign
            """;

    /** Sent in this order to an empty keyspace. The campaign is its first write, so the leader has revision 2. */
    static final String ROUTES = """
            POST /v3/lease/grant {"ID":1,"TTL":3600}
            POST /v3/election/campaign {"name":"ZQ==","lease":1,"value":"MQ=="}
            POST /v3/election/proclaim {"leader":{"name":"ZQ==","key":"ZS8x","rev":2,"lease":1},"value":"Mg=="}
            POST /v3/election/leader {"name":"ZQ=="}
            POST /v3/election/observe {"name":"ZQ=="}
            POST /v3/election/resign {"leader":{"name":"ZQ==","key":"ZS8x","rev":2,"lease":1}}
            POST /v3/lock/lock {"name":"bA==","lease":1}
            POST /v3/lock/unlock {"key":"bC8x"}
            POST /v3/kv/put {"key":"YQ==","value":"MQ=="}
            POST /v3/kv/put {"key":"YQ==","value":"Mg==","lease":1,"prev_kv":true}
            POST /v3/kv/range {"key":"YQ=="}
            POST /v3beta/kv/range {"key":"YQ=="}
            POST /v3alpha/kv/range {"key":"YQ=="}
            POST /v3/kv/txn {"success":[{"request_range":{"key":"YQ=="}},{"request_put":{"key":"Yg=="}}]}
            POST /v3/kv/deleterange {"key":"Yg==","prev_kv":true}
            POST /v3/watch {"create_request":{"key":"YQ=="}}
            POST /v3/kv/compaction {"revision":3}
            POST /v3/kv/range {"key":"YQ==","revision":2}
            POST /v3/lease/keepalive {"ID":1}
            POST /v3/lease/timetolive {"ID":1,"keys":true}
            POST /v3/lease/leases {}
            POST /v3/lease/revoke {"ID":1}
            POST /v3/kv/lease/grant {"ID":2,"TTL":3600}
            POST /v3/kv/lease/keepalive {"ID":2}
            POST /v3/kv/lease/timetolive {"ID":2}
            POST /v3/kv/lease/leases {}
            POST /v3/kv/lease/revoke {"ID":2}
            POST /v3/cluster/member/list {}
            POST /v3/maintenance/status {}
            POST /v3/maintenance/alarm {}
            POST /v3/maintenance/defragment {}
            POST /v3/maintenance/hash {}
            POST /v3/maintenance/hashkv {}
            POST /v3/maintenance/snapshot {}
            POST /v3/auth/status {}
            POST /v3/auth/authenticate {"name":"nobody","password":"secret"}
            GET /version
            GET /health
            GET /readyz
            GET /livez
            GET /metrics
            POST /v3/maintenance/alarm {"action":"ACTIVATE","memberID":1,"alarm":"NOSPACE"}
            POST /v3/maintenance/alarm {"action":"DEACTIVATE","memberID":1,"alarm":"NOSPACE"}
            POST /v3/auth/role/add {"name":"root"}
            POST /v3/auth/role/add {"name":"r"}
            POST /v3/auth/role/grant {"name":"r","perm":{"permType":"READWRITE","key":"YQ==","range_end":"Yw=="}}
            POST /v3/auth/role/get {"role":"r"}
            POST /v3/auth/role/list {}
            POST /v3/auth/user/add {"name":"u","options":{"no_password":true}}
            POST /v3/auth/user/grant {"user":"u","role":"r"}
            POST /v3/auth/user/get {"name":"u"}
            POST /v3/auth/user/list {}
            POST /v3/auth/user/revoke {"name":"u","role":"r"}
            POST /v3/auth/role/revoke {"role":"r","key":"YQ==","range_end":"Yw=="}
            POST /v3/auth/role/delete {"role":"r"}
            POST /v3/auth/user/delete {"name":"u"}
            POST /v3/auth/user/add {"name":"root","password":"first"}
            POST /v3/auth/user/changepw {"name":"root","password":"second"}
            POST /v3/auth/user/grant {"user":"root","role":"root"}
            POST /v3/auth/enable {}
            POST /v3/kv/range {"key":"cHJvdGVjdGVk"}
            POST /v3/auth/authenticate {"name":"root","password":"second"}
            POST /v3/auth/disable {}
            """;

    /** Not a protobuf message, so that every method ends at once and changes nothing. */
    private static final byte[] MALFORMED = {-1};

    private static final MethodDescriptor.Marshaller<InputStream> UNPARSED = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream message) {
            return message;
        }

        @Override
        public InputStream parse(InputStream message) {
            return message;
        }
    };

    private EtcdInterfaces() {}

    /** Call it once for a keyspace. */
    static Set<String> describe(String address) throws IOException {
        Set<String> lines = new TreeSet<>();
        String token = "";
        for (String request : ROUTES.lines().toList()) {
            HttpResponse<Stream<String>> response =
                    PortRequests.http(address, request, token, HttpResponse.BodyHandlers.ofLines());
            lines.add("etcd " + request + " | status " + response.statusCode());
            // A stream has one reply per line, and may never end.
            try (Stream<String> replies = response.body()) {
                String reply = replies.findFirst()
                        .filter(first -> first.startsWith("{"))
                        .orElse("");
                JsonFields.addFields("etcd " + request + " |", reply, lines);
                token = strings("token", reply).findFirst().orElse(token);
            }
        }
        HostPort server = HostPort.parse(address);
        ManagedChannel channel = NettyChannelBuilder.forAddress(server.host(), server.port())
                .usePlaintext()
                .proxyDetector(target -> null)
                .build();
        try {
            for (String service : SERVICES.lines().toList()) {
                List<String> names = List.of(service.split(" "));
                for (String method : names.subList(1, names.size())) {
                    String path = names.get(0) + "/" + method;
                    lines.add("etcd rpc " + path + " | " + (isServed(channel, path) ? "served" : "unimplemented"));
                }
            }
        } finally {
            channel.shutdownNow();
        }
        return lines;
    }

    /** The values of the JSON fields with this name. */
    static Stream<String> strings(String field, String json) {
        return Pattern.compile("\"" + field + "\":\"([^\"]*)\"")
                .matcher(json)
                .results()
                .map(found -> found.group(1));
    }

    static Path saveSnapshot(String address, Path file) {
        String parts = PortRequests.http(
                        address, "POST /v3/maintenance/snapshot {}", HttpResponse.BodyHandlers.ofString())
                .body();
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        strings("blob", parts).map(Base64.getDecoder()::decode).forEach(snapshot::writeBytes);
        try {
            return Files.write(file, snapshot.toByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isServed(ManagedChannel channel, String path) {
        try {
            InputStream unused = ClientCalls.blockingUnaryCall(
                    channel,
                    MethodDescriptor.newBuilder(UNPARSED, UNPARSED)
                            .setType(MethodDescriptor.MethodType.UNARY)
                            .setFullMethodName(path)
                            .build(),
                    CallOptions.DEFAULT.withDeadlineAfter(PortRequests.TIMEOUT.toSeconds(), TimeUnit.SECONDS),
                    new ByteArrayInputStream(MALFORMED));
            return true;
        } catch (StatusRuntimeException e) {
            if (List.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED)
                    .contains(e.getStatus().getCode())) {
                throw e;
            }
            return e.getStatus().getCode() != Status.Code.UNIMPLEMENTED;
        }
    }
}
