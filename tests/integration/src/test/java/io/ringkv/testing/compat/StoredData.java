package io.ringkv.testing.compat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.IncrementOp;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Operations;
import io.ringkv.rpc.OperationsQuestion;
import io.ringkv.rpc.PauseOperations;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.File;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Writes the content of the stored-data fixtures, and describes the content of a cluster. */
final class StoredData {
    /** Stands between a request and its result in a line of a sessions file. */
    static final String ARROW = " => ";

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private StoredData() {}

    /** Writes keys under a prefix, and opens a session on each shard. Returns its requests with their results. */
    static List<String> write(RingKvClient client, String prefix) {
        BlockingRingKvClient blocking = client.blocking();
        for (int i = 0; i < 20; i++) {
            blocking.put(Bytes.utf8(prefix + "/" + i), Bytes.utf8("value " + i));
        }
        blocking.put(Bytes.utf8(prefix + "/0"), Bytes.utf8("overwritten"));
        blocking.put(Bytes.utf8(prefix + "/1"), Bytes.empty());
        blocking.put(Bytes.utf8(prefix + "/é\0"), Bytes.copyOf(new byte[] {0, -1, -128, 10}));
        blocking.delete(Bytes.utf8(prefix + "/2"));
        blocking.increment(Bytes.utf8("rounds"), 1);
        List<String> results = new ArrayList<>();
        for (String key : keyOnEachShard(blocking, prefix + "/session")) {
            results.addAll(writeSession(blocking, key));
        }
        return results;
    }

    private static List<String> writeSession(BlockingRingKvClient client, String name) {
        ByteString key = ByteString.copyFromUtf8(name);
        PutOp put = PutOp.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("5"))
                .build();
        IncrementOp increment =
                IncrementOp.newBuilder().setKey(key).setDelta(-7).build();
        CompareAndSetOp.Builder create =
                CompareAndSetOp.newBuilder().setKey(key).setExpectedAbsent(true).setValue(put.getValue());
        BatchOp.Builder batch =
                BatchOp.newBuilder().addItems(BatchItem.newBuilder().setIncrement(increment));
        List<Map.Entry<OperationType, Message>> operations = List.of(
                Map.entry(OperationType.OPERATION_TYPE_PUT, put),
                Map.entry(
                        OperationType.OPERATION_TYPE_DELETE,
                        DeleteOp.newBuilder().setKey(key).build()),
                Map.entry(OperationType.OPERATION_TYPE_COMPARE_AND_SET, create.build()),
                Map.entry(OperationType.OPERATION_TYPE_INCREMENT, increment),
                Map.entry(OperationType.OPERATION_TYPE_BATCH, batch.build()),
                // The key exists now, so these two store a failed condition.
                Map.entry(OperationType.OPERATION_TYPE_COMPARE_AND_SET, create.build()),
                Map.entry(
                        OperationType.OPERATION_TYPE_BATCH,
                        batch.addItems(BatchItem.newBuilder().setCompareAndSet(create))
                                .build()));
        ShardRecord shard = client.locate(Bytes.utf8(name)).shard();
        Request.Builder request = Request.newBuilder()
                .setShard(shard.id().value())
                .setIncarnation(shard.incarnation())
                .setFloor(1)
                .setClientId(ByteString.copyFromUtf8("%016x".formatted(name.hashCode())))
                .setSessionIdleMillis(Duration.ofHours(1).toMillis());
        List<String> results = new ArrayList<>();
        for (Map.Entry<OperationType, Message> operation : operations) {
            request.setSequence(results.size() + 1)
                    .setType(operation.getKey())
                    .setBody(operation.getValue().toByteString());
            Reply reply = execute(client, request.build());
            request.setSession(reply.getSession()).clearClientId().clearSessionIdleMillis();
            results.add(TextFormat.printer()
                            .emittingSingleLine(true)
                            .printToString(request)
                            .strip()
                    + ARROW
                    + result(reply));
        }
        return results;
    }

    /** The part of a reply that a session stores. */
    static String result(Reply reply) {
        return "code %d revision %d number %d failed-index %d"
                .formatted(reply.getCode(), reply.getRevision(), reply.getNumber(), reply.getFailedIndex());
    }

    /** Sends a request with its own session fields, which the client library does not allow, to the shard's leader. */
    static Reply execute(BlockingRingKvClient client, Request request) {
        ShardMap map = client.shardMap();
        ShardRecord shard = Objects.requireNonNull(map.shard(new ShardId(request.getShard())));
        int first = shard.leaderHint() == null ? 0 : Math.max(0, shard.voters().indexOf(shard.leaderHint()));
        List<Reply> replies = new ArrayList<>();
        EmbeddedCluster.await(
                TIMEOUT,
                () -> {
                    var replica = shard.voters()
                            .get((first + replies.size()) % shard.voters().size());
                    Reply reply =
                            send(Objects.requireNonNull(map.server(replica)).clientAddress(), request);
                    replies.add(0, reply);
                    return reply.getCode() == 0
                            || !List.of(ExitCode.UNAVAILABLE, ExitCode.OUTCOME_UNKNOWN)
                                    .contains(ErrorCode.ofWire(reply.getCode()).exitCode());
                },
                () -> "no replica answered as the leader: " + replies.get(0));
        return replies.get(0);
    }

    private static Reply send(String address, Request request) {
        HostPort server = HostPort.parse(address);
        ManagedChannel channel = NettyChannelBuilder.forAddress(server.host(), server.port())
                .usePlaintext()
                .proxyDetector(target -> null)
                .build();
        try {
            return KvGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .execute(ExecuteRequest.newBuilder().setRequest(request).build())
                    .getReply();
        } finally {
            channel.shutdownNow();
        }
    }

    static Collection<String> keyOnEachShard(BlockingRingKvClient client, String prefix) {
        Map<Integer, String> keys = new TreeMap<>();
        IntStream.range(0, 100)
                .mapToObj(i -> prefix + i)
                .forEach(key -> keys.putIfAbsent(
                        client.locate(Bytes.utf8(key)).shard().id().value(), key));
        return keys.values();
    }

    /** Fills the logs of shards and managers until all members have taken snapshots and purged their first segment. */
    static void writeUntilLogsArePurged(RingKvClient client, Path directory) {
        writeUntilShardLogsArePurged(client, directory, "s");
        while (hasFirstLogSegment(directory.toFile(), "m")) {
            setPaused(client, true);
            setPaused(client, false);
        }
    }

    /** The same for the shards alone, on the members whose names have this prefix. */
    static void writeUntilShardLogsArePurged(RingKvClient client, Path directory, String prefix) {
        Collection<String> keys = keyOnEachShard(client.blocking(), "filler");
        while (hasFirstLogSegment(directory.toFile(), prefix)) {
            keys.forEach(key -> client.blocking().increment(Bytes.utf8(key), 1));
        }
    }

    /** Pauses or resumes operations, which adds an entry to the managers' log. */
    static void setPaused(RingKvClient client, boolean paused) {
        ChangeRequest.Builder change = ChangeRequest.newBuilder()
                .setPauseOperations(PauseOperations.newBuilder().setPaused(paused));
        client.admin().change(change.build(), TIMEOUT).join();
    }

    /**
     * Whether a member whose name has this prefix could replay a log from its start, and so needs no snapshot. A node's
     * manager does not count.
     */
    static boolean hasFirstLogSegment(File directory, String prefix) {
        // Unlike Files.walk, listFiles tolerates files that a running process deletes.
        for (File file : Objects.requireNonNullElse(directory.listFiles(), new File[0])) {
            if (file.getName().startsWith(prefix)
                    && !file.getName().equals("manager")
                    && (file.getName().matches("log_(0-\\d+|inprogress_0)") || hasFirstLogSegment(file, ""))) {
                return true;
            }
        }
        return false;
    }

    /** The managers' state and every key with its value and revisions, as sorted lines. */
    static List<String> describe(RingKvClient client) {
        List<String> lines = describeMap(client);
        Question question = Question.newBuilder()
                .setOperations(OperationsQuestion.getDefaultInstance())
                .build();
        Operations operations = client.admin().ask(question, TIMEOUT).join().getOperations();
        lines.add("operations paused " + operations.getPaused());
        operations
                .getOperationsList()
                .forEach(each -> lines.add("operation %d %s shard %d from %016x to %016x %s"
                        .formatted(
                                each.getNumber(),
                                each.getKind(),
                                each.getShard(),
                                each.getSource(),
                                each.getTarget(),
                                each.getStatus())));
        try (Scan scan = client.blocking().scan(ScanRequest.all().withTimeout(TIMEOUT))) {
            scan.forEachRemaining(each -> lines.add("key %s=%s created %d modified %d version %d"
                    .formatted(
                            text(each.key()),
                            text(each.value()),
                            each.createRevision(),
                            each.modRevision(),
                            each.version())));
        }
        return lines.stream()
                .filter(line -> !line.startsWith("key " + Level2Data.INTERRUPTED))
                .sorted()
                .toList();
    }

    /** The lines of {@link #describe} that are about keys. */
    static List<String> keysIn(List<String> described) {
        return described.stream().filter(line -> line.startsWith("key ")).toList();
    }

    /** The lines of {@link #describe} that come from the client's shard map. */
    static List<String> describeMap(RingKvClient client) {
        List<String> lines = new ArrayList<>();
        ShardMap map = client.blocking().shardMap();
        lines.add("cluster " + map.cluster() + " replication-factor " + map.replicationFactor());
        map.managers()
                .forEach(each -> lines.add("manager " + each.label() + " " + each.id() + " " + each.clientAddress()));
        map.servers()
                .forEach(each -> lines.add("server %s %s %s %s"
                        .formatted(
                                each.label(),
                                each.id(),
                                each.clientAddress(),
                                // Whether a server has just missed a heartbeat is not stored data.
                                each.state().name().replace("SUSPECT", "ACTIVE"))));
        map.shards()
                .forEach(each -> lines.add("shard %d group %s incarnation %d range %s %s epochs %d %d voters %s"
                        .formatted(
                                each.id().value(),
                                each.group(),
                                each.incarnation(),
                                each.range().startExclusive(),
                                each.range().endInclusive(),
                                each.rangeEpoch(),
                                each.replicaEpoch(),
                                each.voters())));
        return lines;
    }

    private static String text(Bytes bytes) {
        if (bytes.size() > 1_000) {
            return bytes.size() + " bytes with hash " + Arrays.hashCode(bytes.toByteArray());
        }
        return URLEncoder.encode(new String(bytes.toByteArray(), ISO_8859_1), ISO_8859_1)
                .replace("%2F", "/");
    }
}
