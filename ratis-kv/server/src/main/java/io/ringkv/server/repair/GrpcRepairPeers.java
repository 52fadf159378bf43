package io.ringkv.server.repair;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.support.ChannelCache;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.proto.ReadRecordsReply;
import io.ringkv.server.proto.ReadRecordsRequest;
import io.ringkv.server.proto.RepairGrpc;
import io.ringkv.server.raft.RepairPeers;
import io.ringkv.server.storage.table.KeyRange;
import io.ringkv.server.storage.table.RecordPage;
import io.ringkv.server.storage.table.StoreRepair;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Asks the {@link RepairService} of a shard's other voters. Its calls block. */
public record GrpcRepairPeers(GroupId group, ServerId self, ShardMapPublisher maps, ChannelCache channels)
        implements RepairPeers {
    private static final int TIMEOUT_SECONDS = 10;

    @Override
    public Offer ask() throws IOException {
        ShardMap map = maps.current().orElseThrow(() -> new IOException("the server has no shard map yet"));
        ReadRecordsRequest question = ReadRecordsRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(map.cluster()))
                .setGroupId(IdMessages.toBytes(group))
                .build();
        List<Copy> copies = new ArrayList<>();
        boolean hasLeader = false;
        for (HostPort peer : peersIn(map)) {
            try {
                ReadRecordsReply reply = call(peer, question);
                hasLeader |= reply.getLeads();
                IntStream.range(0, reply.getCopies())
                        .forEach(number -> copies.add(new Copy(
                                this, peer, question.toBuilder().setCopy(number).build())));
            } catch (StatusRuntimeException e) {
                // A server of release 0.3 cannot tell whether it leads. That release always rebuilds a damaged replica.
                hasLeader |= e.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
            }
        }
        copies.sort(Comparator.comparingInt(copy -> copy.request.getCopy()));
        return new Offer(List.copyOf(copies), hasLeader);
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

    private record Copy(GrpcRepairPeers peers, HostPort peer, ReadRecordsRequest request)
            implements StoreRepair.Source {
        @Override
        public RecordPage read(KeyRange range) throws IOException {
            ReadRecordsReply reply;
            try {
                reply = peers.call(
                        peer,
                        request.toBuilder()
                                .setFrom(ByteString.copyFrom(range.from()))
                                .setEnd(ByteString.copyFrom(range.end()))
                                .build());
            } catch (StatusRuntimeException e) {
                throw new IOException(peer + " did not answer: " + e.getMessage(), e);
            }
            if (reply.getEnd().isEmpty()) {
                throw new IOException(peer + " cannot read the range in copy " + request.getCopy());
            }
            return new RecordPage(
                    IntStream.range(0, reply.getKeysCount())
                            .mapToObj(at -> Map.entry(
                                    reply.getKeys(at).toByteArray(),
                                    reply.getRecords(at).toByteArray()))
                            .toList(),
                    reply.getEnd().toByteArray());
        }
    }
}
