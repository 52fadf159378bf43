package io.ringkv.server.frontend;

import static io.ringkv.server.frontend.FrontendHarness.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.MultiGetOp;
import io.ringkv.rpc.OpenOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ResolveOp;
import io.ringkv.server.fake.FakeReplica;
import io.ringkv.server.replica.ReplicaFault;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.EngineStats;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class FrontendRefusalTest {
    @AutoClose
    private final FrontendHarness frontend = new FrontendHarness();

    @Test
    void namesTheFaultOfAReplicaAndStillSendsTheClientToOthers() {
        frontend.replica.setFault(new ReplicaFault(ErrorCode.DISK_FULL, "no space"));
        frontend.replica.loseLeadership(FakeReplica.OTHER);
        Reply following = frontend.execute(put().build());
        frontend.replica.setRunning(false);
        Reply write = frontend.execute(put().build());
        frontend.barrier.refuse(ErrorCode.STARTING, null);
        Reply read = frontend.execute(get(new byte[] {1}).build());

        assertRefused(following, ErrorCode.NOT_LEADER);
        assertThat(following.getLeaderHint()).isEqualTo(FakeReplica.OTHER.value());
        assertRefused(write, ErrorCode.REPLICA_FAILED);
        assertRefused(read, ErrorCode.REPLICA_FAILED);
        assertThat(List.of(following, write, read)).allSatisfy(reply -> {
            assertThat(reply.getFault().getCode()).isEqualTo(ErrorCode.DISK_FULL.number());
            assertThat(reply.getMessage()).contains("no space");
        });
    }

    @Test
    void refusesUnknownShardsWithTheRecordOfTheMap() {
        frontend.shardMap.set(mapOfTwoShards());

        Reply reply = frontend.execute(put().setShard(2).build());

        assertRefused(reply, ErrorCode.UNKNOWN_SHARD);
        assertThat(reply.getNewerRecord().getShard()).isEqualTo(2);
        assertRefused(frontend.execute(put().setShard(77).build()), ErrorCode.UNKNOWN_SHARD);
    }

    @Test
    void refusesAnotherIncarnation() {
        Reply reply = frontend.execute(put().setIncarnation(9).build());

        assertRefused(reply, ErrorCode.STALE_INCARNATION);
        assertThat(reply.getMessage()).contains("incarnation 9").contains("this server has incarnation 1");
    }

    @Test
    void refusesKeysOfOtherShardsWithTheRecordOfTheirShard() {
        frontend.shardMap.set(mapOfTwoShards());
        frontend.replica
                .state()
                .setMeta(withRange(mapOfTwoShards().shards().get(0).range()));
        byte[] inside = keyInside(mapOfTwoShards().shards().get(0).range());
        byte[] outside = keyInside(mapOfTwoShards().shards().get(1).range());

        Reply write = frontend.execute(put(outside).build());
        Reply read = frontend.execute(get(outside).build());

        assertRefused(write, ErrorCode.NOT_RESPONSIBLE);
        assertRefused(read, ErrorCode.NOT_RESPONSIBLE);
        assertThat(write.getNewerRecord().getShard()).isEqualTo(2);
        assertThat(read.getNewerRecord().getShard()).isEqualTo(2);
        assertThat(frontend.execute(get(inside).build()).getCode()).isEqualTo(ErrorCode.KEY_NOT_FOUND.number());
    }

    @Test
    void servesNothingUntilTheShardIsMigrated() {
        frontend.replica.state().setLevel(Migration.LEVEL - 1);

        assertThat(List.of(
                        frontend.execute(put().build()),
                        frontend.execute(get(new byte[] {1}).build())))
                .allSatisfy(reply -> {
                    assertRefused(reply, ErrorCode.UNAVAILABLE);
                    assertThat(reply.getMessage()).contains("is being migrated");
                });

        frontend.replica.state().setLevel(Migration.LEVEL);

        assertThat(frontend.execute(get(new byte[] {1}).build()).getCode()).isEqualTo(ErrorCode.KEY_NOT_FOUND.number());
    }

    @Test
    void aMigratedShardDeletesNoKeyspaceWhileTheManagersCannotDeleteItsUsers() {
        // That map is at level 1.
        frontend.shardMap.set(mapOfTwoShards());
        KeyspaceAdminOp.Builder delete =
                KeyspaceAdminOp.newBuilder().setName("shop").setId(1).setDelete(true);

        Reply reply = frontend.execute(put().setType(OperationType.OPERATION_TYPE_KEYSPACE_ADMIN)
                .setBody(delete.build().toByteString())
                .build());

        assertRefused(reply, ErrorCode.UNAVAILABLE);
        assertThat(reply.getMessage()).contains("The cluster is being migrated");
    }

    @Test
    void anOldEpochAloneIsNoReasonToRefuse() {
        frontend.shardMap.set(mapOfTwoShards());
        frontend.replica
                .state()
                .setMeta(withRange(mapOfTwoShards().shards().get(0).range()));
        byte[] inside = keyInside(mapOfTwoShards().shards().get(0).range());
        byte[] outside = keyInside(mapOfTwoShards().shards().get(1).range());

        Reply kept = frontend.execute(get(inside).setRangeEpoch(0).build());
        Reply movedAway = frontend.execute(get(outside).setRangeEpoch(0).build());

        assertThat(kept.getCode()).isEqualTo(ErrorCode.KEY_NOT_FOUND.number());
        assertRefused(movedAway, ErrorCode.NOT_RESPONSIBLE);
    }

    @Test
    void refusesABatchWhoseKeysLieOnSeveralShards() {
        frontend.replica
                .state()
                .setMeta(withRange(mapOfTwoShards().shards().get(0).range()));
        BatchOp batch = BatchOp.newBuilder()
                .addItems(putItem(keyInside(mapOfTwoShards().shards().get(0).range())))
                .addItems(putItem(keyInside(mapOfTwoShards().shards().get(1).range())))
                .build();

        assertRefused(
                frontend.execute(write(OperationType.OPERATION_TYPE_BATCH, batch.toBuilder())
                        .build()),
                ErrorCode.BATCH_SPANS_SHARDS);
    }

    @Test
    void sendsWritesOfAFollowerToItsLeader() {
        frontend.replica.loseLeadership(FakeReplica.OTHER);

        Reply reply = frontend.execute(put().build());

        assertRefused(reply, ErrorCode.NOT_LEADER);
        assertThat(reply.getLeaderHint()).isEqualTo(FakeReplica.OTHER.value());
        assertThat(reply.hasNewerRecord()).isFalse();
    }

    @Test
    void givesAFollowersCallerARecordItCannotKnow() {
        frontend.shardMap.set(mapOfTwoShards());
        frontend.replica.loseLeadership(null);

        Reply reply = frontend.execute(put().setRangeEpoch(0).build());

        assertRefused(reply, ErrorCode.NOT_LEADER);
        assertThat(reply.getLeaderHint()).isZero();
        assertThat(reply.getNewerRecord().getShard()).isEqualTo(1);
    }

    @Test
    void refusesWritesWhileTheLeaderIsNotReady() {
        frontend.replica.setReady(false);

        Reply reply = frontend.execute(put().build());

        assertRefused(reply, ErrorCode.LEADER_NOT_READY);
        assertThat(reply.getRetryAfterMillis()).isPositive();
    }

    @Test
    void refusesWritesBeforeTheShardsFirstEntry() {
        frontend.replica.state().setMeta(null);

        assertRefused(frontend.execute(put().build()), ErrorCode.LEADER_NOT_READY);
        assertRefused(frontend.execute(get(new byte[] {1}).build()), ErrorCode.UNAVAILABLE);
    }

    @Test
    void refusesWhenTheReplicaDoesNotRun() {
        frontend.replica.setRunning(false);

        assertRefused(frontend.execute(put().build()), ErrorCode.UNAVAILABLE);
    }

    @Test
    void refusesReadsThatTheBarrierRefuses() {
        frontend.barrier.refuse(ErrorCode.NOT_LEADER, FakeReplica.OTHER);
        Reply notLeader = frontend.execute(get(new byte[] {1}).build());
        frontend.barrier.refuse(ErrorCode.READ_NOT_CONFIRMED, null);

        assertRefused(notLeader, ErrorCode.NOT_LEADER);
        assertThat(notLeader.getLeaderHint()).isEqualTo(FakeReplica.OTHER.value());
        assertRefused(frontend.execute(get(new byte[] {1}).build()), ErrorCode.READ_NOT_CONFIRMED);
    }

    @Test
    void refusesReadsOfAReplicaThatWasClosed() {
        frontend.replica.state().close();

        assertRefused(frontend.execute(get(new byte[] {1}).build()), ErrorCode.REPLICA_FAILED);
        assertRefused(frontend.execute(put().build()), ErrorCode.REPLICA_FAILED);
        frontend.replica.setRunning(false);
        assertRefused(frontend.execute(get(new byte[] {1}).build()), ErrorCode.STARTING);
    }

    @Test
    void refusesNewSessionsOfAFullTable() {
        frontend.replica.setStats(new EngineStats(0, 0, Limits.MAX_SESSIONS, 0, 0, 0));

        Reply opening = frontend.execute(
                put().setSession(0).setClientId(FrontendHarness.CLIENT).build());
        Reply open = frontend.execute(
                write(OperationType.OPERATION_TYPE_OPEN, OpenOp.newBuilder().setClientId(FrontendHarness.CLIENT))
                        .build());

        assertRefused(opening, ErrorCode.TOO_MANY_SESSIONS);
        assertRefused(open, ErrorCode.TOO_MANY_SESSIONS);
        assertThat(open.getRetryAfterMillis()).isEqualTo(FrontendHarness.SETTINGS.retryAfterMillis());
    }

    @Test
    void refusesWritesThatWouldGrowAFullTableOfResults() {
        frontend.replica.setStats(new EngineStats(0, 0, 1, Limits.MAX_SESSION_BYTES, 0, 0));
        frontend.replica.applyAtOnce();

        assertRefused(frontend.execute(put().setSequence(5).setFloor(4).build()), ErrorCode.SESSION_TABLE_FULL);
        // Its result takes the place of all earlier ones: without such writes the table could never shrink.
        assertThat(frontend.execute(put().setSequence(5).setFloor(5).build()).getCode())
                .isZero();
    }

    /**
     * Guards against: one client asks for the outcome of writes that never were until all replicas run out of memory,
     * again at each start.
     */
    @Test
    void refusesResolveOnlyWhenTheTableIsTwiceAsFull() {
        frontend.replica.applyAtOnce();
        Request question = request(
                        1,
                        OperationType.OPERATION_TYPE_RESOLVE,
                        ResolveOp.newBuilder().setSequence(7).build())
                .setSession(5)
                .build();

        frontend.replica.setStats(new EngineStats(0, 0, 1, Limits.MAX_SESSION_BYTES, 0, 0));
        assertThat(frontend.execute(question).getCode()).isZero();
        frontend.replica.setStats(new EngineStats(0, 0, 1, 2 * Limits.MAX_SESSION_BYTES, 0, 0));
        assertRefused(frontend.execute(question), ErrorCode.SESSION_TABLE_FULL);
    }

    @Test
    void refusesEverythingWhileItStartsAndWhileItStops() {
        frontend.service.setState(ServingState.STARTING);
        Reply starting = frontend.execute(get(new byte[] {1}).build());
        frontend.service.setState(ServingState.STOPPING);

        assertRefused(starting, ErrorCode.STARTING);
        assertRefused(frontend.execute(put().build()), ErrorCode.SHUTTING_DOWN);
    }

    @Test
    void refusesWhenTheShardsQueueIsFull() throws Exception {
        FrontendSettings s = FrontendHarness.SETTINGS;
        int creditForAll = 1 << 20;
        FrontendSettings generous = new FrontendSettings(
                creditForAll,
                s.streamResultBytes(),
                s.requestBytesMax(),
                s.streamsMax(),
                s.heartbeatMillis(),
                s.idleTimeoutMillis(),
                s.retryAfterMillis(),
                s.sweepMillis(),
                s.replicaWaitMillis(),
                s.slowRequest(),
                s.leaderlessMillis());
        try (FrontendHarness roomy = new FrontendHarness(generous)) {
            TestStream stream = roomy.stream();
            for (int i = 1; i <= 1_200; i++) {
                stream.send(put().setId(i).setSequence(i).build());
            }

            Reply reply = stream.awaitReply();

            assertRefused(reply, ErrorCode.SHARD_QUEUE_FULL);
            assertThat(reply.getRetryAfterMillis()).isEqualTo(s.retryAfterMillis());
        }
    }

    @Test
    void dropsAWriteWhoseDeadlinePassesInTheQueue() {
        TestStream stream = frontend.stream();
        stream.send(put().setId(1).setSequence(1).build());
        stream.send(put().setId(2).setSequence(2).setBudgetMillis(30).build());

        Reply reply = stream.awaitReply();

        assertThat(reply.getId()).isEqualTo(2);
        assertRefused(reply, ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED);
    }

    @Test
    void refusesManyKeysWhoseRecordsDoNotFitIntoAnAnswer() {
        MultiGetOp.Builder keys = MultiGetOp.newBuilder();
        for (byte i = 0; i < 3; i++) {
            frontend.replica.state().store(new byte[] {i}, new byte[600_000]);
            keys.addKeys(ByteString.copyFrom(new byte[] {i}));
        }

        Reply reply = frontend.execute(
                read(OperationType.OPERATION_TYPE_MULTI_GET, keys).build());

        assertRefused(reply, ErrorCode.FRAME_TOO_LARGE);
        assertThat(reply.getMessage()).contains("3 keys").contains("1048576");
    }

    private static void assertRefused(Reply reply, ErrorCode code) {
        assertThat(ErrorCode.ofNumber(reply.getCode())).as("code of %s", reply).isEqualTo(code);
        assertThat(reply.getNotProposed()).as("not proposed").isTrue();
        assertThat(reply.getMessage()).startsWith(code.name() + ": ");
    }

    private static Request.Builder write(OperationType type, MessageLite.Builder body) {
        return request(1, type, body.build()).setSession(5).setSequence(1);
    }

    private static Request.Builder read(OperationType type, MessageLite.Builder body) {
        return request(1, type, body.build());
    }

    private static Request.Builder put() {
        return put("k".getBytes(StandardCharsets.UTF_8));
    }

    private static Request.Builder put(byte[] key) {
        return write(OperationType.OPERATION_TYPE_PUT, PutOp.newBuilder().setKey(ByteString.copyFrom(key)));
    }

    private static Request.Builder get(byte[] key) {
        return read(OperationType.OPERATION_TYPE_GET, GetOp.newBuilder().setKey(ByteString.copyFrom(key)));
    }

    private static BatchItem putItem(byte[] key) {
        return BatchItem.newBuilder()
                .setDelete(DeleteOp.newBuilder().setKey(ByteString.copyFrom(key)))
                .build();
    }

    private ShardMeta withRange(TokenRange range) {
        ShardMeta old = Objects.requireNonNull(frontend.replica.state().meta());
        return new ShardMeta(
                old.shard(), old.lineage(), old.incarnation(), range, 2, 1, 0, 0, 0, old.level(), false, 0);
    }

    private ShardMap mapOfTwoShards() {
        Token middle = new Token(Long.MAX_VALUE);
        TokenRange low = new TokenRange(Token.MAX, middle);
        TokenRange high = new TokenRange(middle, Token.MAX);
        return new ShardMap(
                FrontendHarness.CLUSTER,
                4,
                1,
                List.of(record(1, low), record(2, high)),
                List.of(),
                List.of(),
                FeatureLevel.LOWEST);
    }

    private ShardRecord record(int shard, TokenRange range) {
        ReplicaRecord replica = new ReplicaRecord(FakeReplica.OTHER, ReplicaRole.VOTER);
        return new ShardRecord(
                new ShardId(shard), frontend.replica.group(), 1, range, 2, 1, List.of(replica), FakeReplica.OTHER);
    }

    private static byte[] keyInside(TokenRange range) {
        for (byte i = 0; ; i++) {
            byte[] key = {'k', i};
            if (range.contains(KeyHash.token(key))) {
                return key;
            }
        }
    }
}
