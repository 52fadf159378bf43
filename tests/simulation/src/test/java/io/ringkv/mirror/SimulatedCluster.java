package io.ringkv.mirror;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.mirror.plan.Sides;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.shard.SimulatedShard;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;

/** Two shards, and the users that the managers would keep. */
final class SimulatedCluster {
    private static final Token MIDDLE = KeyspaceMessages.tokenOf("a");
    private static final Token END = KeyspaceMessages.tokenOf("b");

    final String address;
    final ShardMap map;
    private final Map<ShardId, SimulatedShard> shards = new TreeMap<>();
    private final Map<String, AccessRules> users = new TreeMap<>();
    private final Map<String, Long> tickets = new TreeMap<>();
    private long usersVersion;

    boolean isFull;

    /** The number of the shard that does not answer, or 0. */
    int lostShard;

    SimulatedCluster(int number, int level) {
        address = "cluster" + number;
        List<ShardRecord> records = new ArrayList<>();
        for (TokenRange range : List.of(new TokenRange(END, MIDDLE), new TokenRange(MIDDLE, END))) {
            ShardId id = new ShardId(records.size() + 1);
            records.add(
                    new ShardRecord(id, new GroupId(new UUID(number, id.value())), 1, range, 1, 1, List.of(), null));
            shards.put(id, new SimulatedShard(range, level));
        }
        map = new ShardMap(new ClusterId(new UUID(number, number)), 1, 3, records, List.of(), List.of(), level);
    }

    ShardId shardOf(String name) {
        return Objects.requireNonNull(map.shardFor(KeyspaceMessages.tokenOf(name)))
                .id();
    }

    boolean answersFor(String name) {
        return shardOf(name).value() != lostShard;
    }

    void pass(long millis) {
        shards.values().forEach(shard -> shard.pass(millis));
    }

    Reply execute(ShardId id, OperationType type, ByteString body, long wallMillis) {
        SimulatedShard shard = Objects.requireNonNull(shards.get(id));
        try {
            if (type == OperationType.OPERATION_TYPE_KEYSPACE_READ) {
                return shard.read(KeyspaceReadOp.parseFrom(body));
            } else if (type == OperationType.OPERATION_TYPE_KEYSPACE_WRITE) {
                return shard.apply(Opcode.KEYSPACE_WRITE, KeyspaceWriteOp.parseFrom(body), wallMillis);
            }
            KeyspaceAdminOp admin = KeyspaceAdminOp.parseFrom(body);
            return isFull && (admin.hasLoad() || KeyspaceMirrors.carriesData(admin.getMirror()))
                    ? Reply.newBuilder().setCode(ErrorCode.READ_ONLY.number()).build()
                    : shard.apply(Opcode.KEYSPACE_ADMIN, admin, wallMillis);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    private KeyspacePage read(String name, KeyspaceReadOp.Builder read) {
        Reply reply = Objects.requireNonNull(shards.get(shardOf(name)))
                .read(read.setName(name).build());
        return KeyspaceCalls.body(KeyspacePage.parser(), reply);
    }

    KeyspaceRecord record(String name) {
        return read(name, KeyspaceReadOp.newBuilder().setDescribe(true)).getKeyspaces(0);
    }

    boolean takesWrites(String name) {
        return Sides.takesWrites(record(name));
    }

    /** Also those of a keyspace that is closed. */
    List<Entry> entries(String name) {
        return read(
                        name,
                        KeyspaceReadOp.newBuilder()
                                .setId(record(name).getId())
                                .setRange(KeyspaceReadOp.Range.newBuilder()
                                        .setSpan(KeyspaceMessages.ALL_KEYS)
                                        .setLimit(Integer.MAX_VALUE)))
                .getEntriesList();
    }

    List<String> keys(String name) {
        return entries(name).stream().map(key -> key.getKey().toStringUtf8()).toList();
    }

    AccessRules usersOf(String name) {
        return users.getOrDefault(name, AccessRules.getDefaultInstance());
    }

    void install(String name, AccessRules own) {
        users.put(name, own);
        setTicket(name, 0);
    }

    void setTicket(String name, long ticket) {
        tickets.put(name, ticket);
        usersVersion++;
    }

    /** Ends the ticket, as the change that carries it does. */
    void useTicket(String name, long ticket) {
        if (tickets.getOrDefault(name, 0L) != ticket) {
            throw new RingKvException(ErrorCode.CONDITION_FAILED, "The ticket has ended");
        }
        setTicket(name, 0);
    }

    /** All users, under the names that they have in a cluster. */
    AccessRules rules() {
        AccessRules.Builder all = AccessRules.newBuilder().setVersion(usersVersion);
        users.forEach((name, own) -> own.getUsersList()
                .forEach(user -> all.addUsers(user.toBuilder().setName(name + "/" + user.getName()))));
        tickets.forEach((name, id) -> all.addTicketsBuilder().setKeyspace(name).setId(id));
        return all.build();
    }
}
