package io.ringkv.manager.log;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.Feature;
import io.ringkv.common.Sha256;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.Checksums;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.operation.Operations;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.ManagerSnapshot;
import io.ringkv.manager.proto.StoredFounding;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterEvent;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ClusterState.History;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.StateMessages;
import io.ringkv.manager.state.message.OperationMessages;
import io.ringkv.manager.state.message.RosterMessages;
import io.ringkv.manager.state.message.UnreadableLogException;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes snapshots of the manager's state. The layout is big-endian:
 *
 * <pre>
 * magic    8 bytes  "RKVMGRSN"
 * format   4 bytes  1
 * length   4 bytes  of the body
 * body              message ManagerSnapshot
 * crc32c   4 bytes  of all bytes before
 * </pre>
 *
 * Equal states at equal positions give equal bytes.
 */
public final class SnapshotCodec {

    /** The only format so far, of the frame and of the body. */
    public static final int FORMAT = 1;

    private static final byte[] MAGIC = {'R', 'K', 'V', 'M', 'G', 'R', 'S', 'N'};
    private static final int HEADER_BYTES = MAGIC.length + 2 * Integer.BYTES;

    private static final int DIGEST_BYTES = 16;

    private SnapshotCodec() {}

    /** The bytes of a snapshot. */
    public static byte[] encode(StateSnapshot snapshot) {
        return encode(toMessage(snapshot));
    }

    private static byte[] encode(ManagerSnapshot snapshot) {
        byte[] body = snapshot.toByteArray();
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + body.length + Integer.BYTES)
                .put(MAGIC)
                .putInt(FORMAT)
                .putInt(body.length)
                .put(body);
        bytes.putInt(Checksums.crc32c(bytes.array(), HEADER_BYTES + body.length));
        return bytes.array();
    }

    /**
     * The snapshot in these bytes.
     *
     * @throws UnreadableLogException if a single bit is wrong, or any part is not known to this version
     */
    public static StateSnapshot decode(byte[] bytes) {
        byte[] body = body(bytes);
        try {
            ManagerSnapshot message = ManagerSnapshot.parseFrom(body);
            if (message.getFormat() != FORMAT) {
                throw UnreadableLogException.unknown(
                        "manager snapshot format " + message.getFormat() + " (known: " + FORMAT + ")");
            }
            EntryCodec.knownLevel(message.getLevel());
            StateSnapshot snapshot = fromMessage(message);
            if (!toMessage(snapshot).equals(message)) {
                throw unknownFields();
            }
            return snapshot;
        } catch (InvalidProtocolBufferException | IllegalArgumentException | RingKvException e) {
            throw new UnreadableLogException("a manager snapshot of " + bytes.length + " bytes is not valid", e);
        }
    }

    /** The digest that managers compare: 16 bytes of the SHA-256 of the state's snapshot at term 0 and index 0. */
    public static ByteString digest(ClusterState state) {
        Function<Policy, AccessRules> rules =
                !Feature.MANY_TENANTS.isActive(state.level()) ? Policy::rules : SnapshotCodec::abridged;
        byte[] hash = Sha256.of(encode(comparable(toMessage(new StateSnapshot(0, 0, state), rules))));
        return ByteString.copyFrom(hash, 0, DIGEST_BYTES);
    }

    /**
     * Leaves out the settings that only guide the initial placement. They are logged at level 1, so a manager that ran
     * the first release has dropped them from its snapshots.
     */
    private static ManagerSnapshot comparable(ManagerSnapshot snapshot) {
        ManagerSnapshot.Builder message = snapshot.toBuilder();
        if (message.hasFounding()) {
            clearGuidance(message.getFoundingBuilder());
        }
        for (int i = 0; i < message.getHistoryCount(); i++) {
            if (message.getHistory(i).hasClusterCreated()) {
                clearGuidance(
                        message.getHistoryBuilder(i).getClusterCreatedBuilder().getFoundingBuilder());
            }
        }
        if (message.hasBase()) {
            message.setBase(comparable(message.getBase()));
        }
        return message.build();
    }

    private static void clearGuidance(StoredFounding.Builder founding) {
        founding.getSettingsBuilder().clearAutoSplit().clearShardsIsMinimum();
    }

    private static byte[] body(byte[] bytes) {
        if (bytes.length < HEADER_BYTES + Integer.BYTES
                || !Arrays.equals(bytes, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            throw new UnreadableLogException("the " + bytes.length + " bytes are not a manager snapshot");
        }
        ByteBuffer header = ByteBuffer.wrap(bytes);
        int format = header.getInt(MAGIC.length);
        int length = header.getInt(MAGIC.length + Integer.BYTES);
        if (length != bytes.length - HEADER_BYTES - Integer.BYTES) {
            throw new UnreadableLogException("a manager snapshot of " + bytes.length + " bytes declares a body of "
                    + length + "; it is truncated or has trailing bytes");
        }
        int stored = header.getInt(HEADER_BYTES + length);
        int computed = Checksums.crc32c(bytes, HEADER_BYTES + length);
        if (stored != computed) {
            throw new UnreadableLogException("checksum of a manager snapshot: " + Integer.toHexString(computed)
                    + " (stored: " + Integer.toHexString(stored) + ")");
        }
        if (format != FORMAT) {
            throw UnreadableLogException.unknown("manager snapshot format " + format + " (known: " + FORMAT + ")");
        }
        return Arrays.copyOfRange(bytes, HEADER_BYTES, HEADER_BYTES + length);
    }

    /** The rules enter the digest by their fingerprint, so that a change of one tenant does not encode all others. */
    private static AccessRules abridged(Policy rules) {
        return AccessRules.newBuilder().setVersion(rules.fingerprint()).build();
    }

    private static ManagerSnapshot toMessage(StateSnapshot snapshot) {
        return toMessage(snapshot, Policy::rules);
    }

    private static ManagerSnapshot toMessage(StateSnapshot snapshot, Function<Policy, AccessRules> rules) {
        ClusterState state = snapshot.state();
        ManagerSnapshot.Builder message = ManagerSnapshot.newBuilder()
                .setFormat(FORMAT)
                .setLevel(state.level())
                .setTerm(snapshot.term())
                .setIndex(snapshot.index())
                .setRingEpoch(state.ringEpoch())
                .setEvents(state.history().total());
        if (state.bootstrapRecord() != null) {
            message.setFounding(StateMessages.toMessage(state.bootstrapRecord()));
            // Omitted if unchanged since the bootstrap, as in snapshots written before it could be changed.
            if (state.replicationFactor() != state.bootstrapRecord().settings().replicationFactor()) {
                message.setReplicationFactor(state.replicationFactor());
            }
            if (!state.managers()
                    .equals(ManagerRoster.initial(state.bootstrapRecord().managers()))) {
                message.setManagers(RosterMessages.toMessage(state.managers()));
            }
        }
        state.shards().values().forEach(shard -> message.addShards(StateMessages.toMessage(shard)));
        state.servers().values().forEach(server -> message.addServers(StateMessages.toMessage(server)));
        if (!state.operations().equals(Operations.NONE)) {
            message.setOperations(OperationMessages.toMessage(state.operations()));
        }
        if (state.access().version() > 0) {
            message.setAccessRules(rules.apply(state.access()));
        }
        message.addAllHistory(state.history().events());
        ClusterState base = state.history().base();
        if (base != null) {
            message.setBase(toMessage(new StateSnapshot(0, 0, base), rules));
        }
        return message.build();
    }

    private static StateSnapshot fromMessage(ManagerSnapshot message) {
        SortedMap<ShardId, ManagedShard> shards = new TreeMap<>();
        message.getShardsList().stream()
                .map(StateMessages::fromMessage)
                .forEach(shard -> shards.put(shard.record().id(), shard));
        SortedMap<ServerId, RegisteredServer> servers = new TreeMap<>();
        message.getServersList().stream()
                .map(StateMessages::fromMessage)
                .forEach(server -> servers.put(server.record().id(), server));
        message.getHistoryList().forEach(SnapshotCodec::check);
        History history = new History(
                message.getEvents(),
                message.getHistoryList(),
                message.hasBase() ? fromMessage(message.getBase()).state() : null);
        BootstrapRecord bootstrapRecord =
                message.hasFounding() ? StateMessages.fromMessage(message.getFounding()) : null;
        int initial = bootstrapRecord == null ? 0 : bootstrapRecord.settings().replicationFactor();
        ClusterState state = new ClusterState(
                message.getLevel(),
                bootstrapRecord,
                message.getRingEpoch(),
                shards,
                servers,
                message.getReplicationFactor() == 0 ? initial : message.getReplicationFactor(),
                message.hasOperations() ? OperationMessages.fromMessage(message.getOperations()) : Operations.NONE,
                roster(message, bootstrapRecord),
                history,
                new Policy(message.getAccessRules()));
        checkKnown(state.operations().settings());
        return new StateSnapshot(message.getTerm(), message.getIndex(), state);
    }

    private static void check(ManagerEvent event) {
        ClusterEvent unused = ClusterEvent.of(event);
        checkKnown(event);
    }

    /**
     * Refuses unknown fields and enum values in a message that the state keeps as it is. A change of access rules is
     * exempt, because the log stores it as the client sent it.
     */
    private static void checkKnown(Object value) {
        if (value instanceof List<?> list) {
            list.forEach(SnapshotCodec::checkKnown);
        } else if (value instanceof EnumValueDescriptor constant && constant.getIndex() < 0) {
            throw unknownFields();
        } else if (value instanceof Message message && !(value instanceof AccessChange)) {
            if (!message.getUnknownFields().asMap().isEmpty()) {
                throw unknownFields();
            }
            message.getAllFields().values().forEach(SnapshotCodec::checkKnown);
        }
    }

    private static UnreadableLogException unknownFields() {
        return UnreadableLogException.unknown("a manager snapshot has fields that this version does not know");
    }

    private static ManagerRoster roster(ManagerSnapshot message, @Nullable BootstrapRecord bootstrapRecord) {
        if (message.hasManagers()) {
            return RosterMessages.fromMessage(message.getManagers());
        }
        return bootstrapRecord == null ? ManagerRoster.NONE : ManagerRoster.initial(bootstrapRecord.managers());
    }
}
