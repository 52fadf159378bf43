package io.ringkv.server.repair;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.server.proto.CheckpointRequest;
import io.ringkv.server.proto.ReadRecordsReply;
import io.ringkv.server.proto.ReadRecordsRequest;
import io.ringkv.server.proto.RepairGrpc;
import io.ringkv.store.salvage.RepairPeers;
import io.ringkv.store.storage.repair.RepairSource;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.RecordPage;
import io.ringkv.support.rpc.ChannelCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Asks the {@link RepairService} of a shard's other voters. The calls of a repair block. */
public final class GrpcRepairPeers implements RepairPeers {
    private static final int TIMEOUT_SECONDS = 10;

    private final GroupId group;
    private final ServerId self;
    private final ShardMapPublisher maps;
    private final ChannelCache channels;

    public GrpcRepairPeers(GroupId group, ServerId self, ShardMapPublisher maps, ChannelCache channels) {
        this.group = group;
        this.self = self;
        this.maps = maps;
        this.channels = channels;
    }

    @Override
    public Offer ask() throws IOException {
        ShardMap map = maps.current().orElseThrow(() -> new IOException("the server has no shard map yet"));
        ReadRecordsRequest question = request(map);
        List<Copy> copies = new ArrayList<>();
        List<HostPort> answered = new ArrayList<>();
        boolean hasLeader = false;
        for (HostPort peer : peersIn(map)) {
            try {
                ReadRecordsReply reply = call(peer, question);
                answered.add(peer);
                hasLeader |= reply.getLeads();
                IntStream.range(0, reply.getCopies())
                        .forEach(number -> copies.add(new Copy(
                                this,
                                peer,
                                question.toBuilder().setCopy(number).build(),
                                number < reply.getIndexesCount() ? reply.getIndexes(number) : -1)));
            } catch (StatusRuntimeException unanswered) {
                // The repair uses the copies of the other peers.
            }
        }
        copies.sort(Comparator.comparingInt(copy -> copy.request.getCopy()));
        return new Offer(
                List.copyOf(copies),
                hasLeader,
                () -> answered.forEach(peer -> {
                    var unused = Unary.call(
                            stub(peer)::readRecords,
                            question.toBuilder().setFinished(true).build());
                }));
    }

    private ReadRecordsRequest request(ShardMap map) {
        return ReadRecordsRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(map.cluster()))
                .setGroupId(IdMessages.toBytes(group))
                .setCaller(self.value())
                .build();
    }

    @Override
    public CompletableFuture<Boolean> haveSnapshot(long index) {
        ShardMap map = maps.current().orElse(null);
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(map != null);
        if (map != null) {
            ReadRecordsRequest firstByte = request(map).toBuilder()
                    .setSnapshot(ReadRecordsRequest.SnapshotRange.newBuilder()
                            .setIndex(index)
                            .setLength(1))
                    .build();
            for (HostPort peer : peersIn(map)) {
                all = all.thenCompose(others -> others
                        ? Unary.call(stub(peer)::readRecords, firstByte)
                                .thenApply(reply -> !reply.getManifest().isEmpty())
                        : CompletableFuture.completedFuture(false));
            }
        }
        return all.exceptionally(unanswered -> false);
    }

    private RepairGrpc.RepairStub stub(HostPort peer) {
        return RepairGrpc.newStub(channels.to(peer)).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void requestCheckpoint(ServerId leader, long afterIndex) {
        ShardMap map = maps.current().orElse(null);
        ServerRecord server = map == null ? null : map.server(leader);
        if (map == null || server == null) {
            return;
        }
        CheckpointRequest request = CheckpointRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(map.cluster()))
                .setGroupId(IdMessages.toBytes(group))
                .setAfterIndex(afterIndex)
                .build();
        // The future takes any failure to open the channel, so that none reaches the state machine.
        var unused = CompletableFuture.completedFuture(server.peerAddress())
                .thenCompose(address -> Unary.call(stub(HostPort.parse(address))::requestCheckpoint, request));
    }

    /** After a forced recovery the map no longer has the group. Any server may then have its files. */
    private List<HostPort> peersIn(ShardMap map) {
        List<ServerId> voters = map.shards().stream()
                .filter(shard -> shard.group().equals(group))
                .flatMap(shard -> shard.voters().stream())
                .toList();
        return map.servers().stream()
                .filter(server -> !server.id().equals(self) && (voters.isEmpty() || voters.contains(server.id())))
                .map(ServerRecord::peerAddress)
                .map(HostPort::parse)
                .toList();
    }

    private ReadRecordsReply call(HostPort peer, ReadRecordsRequest request) {
        return RepairGrpc.newBlockingStub(channels.to(peer))
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .readRecords(request);
    }

    private record Copy(GrpcRepairPeers peers, HostPort peer, ReadRecordsRequest request, long index)
            implements RepairSource {
        private ReadRecordsReply call(ReadRecordsRequest.Builder question) throws IOException {
            try {
                return peers.call(peer, question.build());
            } catch (StatusRuntimeException e) {
                throw new IOException(peer + " did not answer: " + e.getMessage(), e);
            }
        }

        @Override
        public byte[] manifest() throws IOException {
            ByteString whole = ByteString.EMPTY;
            ByteString part;
            do {
                part = call(request.toBuilder().setManifestOffset(whole.size())).getManifest();
                whole = whole.concat(part);
            } while (!part.isEmpty());
            return whole.toByteArray();
        }

        @Override
        public List<Long> digests(List<byte[]> bounds) throws IOException {
            return call(request.toBuilder()
                            .addAllBounds(
                                    bounds.stream().map(ByteString::copyFrom).toList()))
                    .getDigestsList();
        }

        @Override
        public RecordPage read(KeyRange range) throws IOException {
            ReadRecordsReply reply = call(request.toBuilder()
                    .setFrom(ByteString.copyFrom(range.from()))
                    .setEnd(ByteString.copyFrom(range.end())));
            if (!KeyRange.isBelow(range.from(), reply.getEnd().toByteArray())) {
                return RecordPage.unknown(range);
            }
            return new RecordPage(
                    IntStream.range(0, reply.getKeysCount())
                            .mapToObj(at -> Map.entry(
                                    reply.getKeys(at).toByteArray(),
                                    reply.getRecords(at).toByteArray()))
                            .toList(),
                    reply.getEnd().toByteArray(),
                    IntStream.range(0, reply.getHolesCount() / 2)
                            .mapToObj(at -> new KeyRange(
                                    reply.getHoles(2 * at).toByteArray(),
                                    reply.getHoles(2 * at + 1).toByteArray()))
                            .toList());
        }
    }
}
