package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.LeasePosition;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.LeasesResult;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.SetTtlClockOp;
import io.ringkv.rpc.TxnId;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.shardlog.proto.RejectOp;
import io.ringkv.store.query.ExpiryQueries;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class Level3OperationsTest {
    private static final RejectOp REJECTION =
            RejectOp.newBuilder().setCode(ErrorCode.LEASE_ENDED.number()).build();

    private final Level2Shard shard = new Level2Shard();

    Level3OperationsTest() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(3));
    }

    private LeaseOp grant() {
        long revision = shard.send(
                        Opcode.GRANT,
                        GrantOp.newBuilder().setToken(7).setTtlMillis(5_000).build())
                .revision();
        return LeaseOp.newBuilder()
                .setLease(TxnMessages.leaseId(new Token(7), revision))
                .build();
    }

    private static SetExpiryOp.Builder expiryOf(String key) {
        return SetExpiryOp.newBuilder().setKey(ByteString.copyFromUtf8(key));
    }

    private LeasesResult endedSince(LeasePosition position, long term) {
        return (LeasesResult) Objects.requireNonNull(ExpiryQueries.leases(
                        shard, LeasesOp.newBuilder().setEndedSince(position).build(), 0, term, id -> true)
                .body());
    }

    @Test
    void levelTwoRefusesThem() {
        Level2Shard older = new Level2Shard();

        assertThat(Opcode.LOGGED)
                .filteredOn(type -> type.firstLevel() == 3)
                .isNotEmpty()
                .allMatch(type ->
                        older.send(type, LeaseOp.getDefaultInstance()).code() == ErrorCode.OPERATION_UNSUPPORTED);
    }

    @Test
    void ofAWriteAndItsRejectionTheFirstDecides() {
        long revision = shard.send(1, Opcode.PUT, ShardFixture.put("k", "1")).revision();

        assertThat(shard.send(1, Opcode.REJECT, REJECTION).revision()).isEqualTo(revision);
        assertThat(shard.send(2, Opcode.REJECT, REJECTION).code()).isEqualTo(ErrorCode.LEASE_ENDED);
        assertThat(shard.send(2, Opcode.PUT, ShardFixture.put("k", "2")).code()).isEqualTo(ErrorCode.LEASE_ENDED);
        assertThat(shard.value("k")).isEqualTo("1");
    }

    @Test
    void aNewExpiryKeepsTheValueAndRespectsLocks() {
        shard.put("k", "1");
        assertThat(shard.send(Opcode.SET_EXPIRY, expiryOf("k").build()).revision())
                .isZero();
        assertThat(shard.send(
                                Opcode.SET_EXPIRY,
                                expiryOf("none").setTtlMillis(1_000).build())
                        .revision())
                .isZero();

        long revision = shard.send(
                        Opcode.SET_EXPIRY, expiryOf("k").setTtlMillis(1_000).build())
                .revision();
        TxnId id = shard.reserve();
        shard.prepare(id, Level2Shard.read("k", revision));

        assertThat(shard.send(Opcode.SET_EXPIRY, expiryOf("k").build()).code()).isEqualTo(ErrorCode.LOCKED);
        assertThat(ExpiryQueries.deadlines(shard, 0, 1_001).due()).hasSize(1);
        shard.finish(Opcode.ABORT, id, 0);
        assertThat(shard.send(Opcode.SET_EXPIRY, expiryOf("k").build()).revision())
                .isGreaterThan(revision);
        assertThat(shard.summary().counts().indexEntries()).isZero();
        assertThat(shard.value("k")).isEqualTo("1");
    }

    @Test
    void aLeaseWhoseRenewalIsForbiddenKeepsItsDeadline() {
        LeaseOp lease = grant();

        shard.at(1_000).send(Opcode.FORBID_RENEWAL, lease);

        assertThat(shard.at(2_000).send(Opcode.RENEW, lease).code()).isEqualTo(ErrorCode.PERMISSION_DENIED);
        assertThat(ExpiryQueries.nextDeadline(shard, 0)).isEqualTo(5_000);
    }

    @Test
    void theListOfEndedLeasesSaysWhenItHasAGap() {
        LeasePosition start = endedSince(LeasePosition.getDefaultInstance(), 1).getPosition();
        LeaseOp lease = grant();
        shard.send(Opcode.REVOKE, lease);

        LeasesResult first = endedSince(start, 1);
        assertThat(first.getEndedList()).containsExactly(lease.getLease());
        assertThat(endedSince(start, 2).getEndedComplete()).isFalse();

        IntStream.range(0, RecentLeases.CAPACITY).forEach(i -> shard.send(Opcode.REVOKE, grant()));
        assertThat(endedSince(start, 1).getEndedComplete()).isFalse();
        assertThat(endedSince(first.getPosition(), 1).getEndedList())
                .hasSize(RecentLeases.CAPACITY)
                .doesNotContain(lease.getLease());
    }

    private long expire(long shardMillis, long wallMillis, String key) {
        shard.fixture.wallTimeMillis = wallMillis;
        return shard.at(shardMillis)
                .send(
                        Opcode.EXPIRE_KEYS,
                        ExpireKeysOp.newBuilder()
                                .addKeys(ByteString.copyFrom(InternalKey.data(ByteString.copyFromUtf8(key))))
                                .build())
                .number();
    }

    @Test
    void eachDeadlineFollowsOnlyItsOwnClock() {
        Stream.of("shard", "absolute", "wall").forEach(key -> shard.put(key, "v"));
        shard.fixture.wallTimeMillis = 50_000;
        shard.send(Opcode.SET_EXPIRY, expiryOf("shard").setTtlMillis(10).build());
        shard.send(
                Opcode.SET_EXPIRY,
                expiryOf("absolute").setDeadlineMillis(50_010).build());
        shard.send(
                Opcode.SET_TTL_CLOCK,
                SetTtlClockOp.newBuilder()
                        .setWallClock(true)
                        .setRange(Level2Shard.RING)
                        .build());
        shard.send(Opcode.SET_EXPIRY, expiryOf("wall").setTtlMillis(10).build());

        assertThat(ExpiryQueries.deadlines(shard, 0, 999_999).due()).hasSize(1);
        assertThat(ExpiryQueries.deadlines(shard, ExpiryTime.ofWallClock(0), ExpiryTime.ofWallClock(50_011))
                        .due())
                .hasSize(2);
        assertThat(expire(10, 999_999, "shard")).isZero();
        assertThat(expire(11, 0, "shard")).isOne();
        for (String key : List.of("absolute", "wall")) {
            assertThat(expire(999_999, 50_010, key)).isZero();
            assertThat(expire(999_999, 50_011, key)).isOne();
        }
    }
}
