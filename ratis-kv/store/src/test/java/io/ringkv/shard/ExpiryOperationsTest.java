package io.ringkv.shard;

import static io.ringkv.common.wire.Opcode.ABORT;
import static io.ringkv.common.wire.Opcode.COMMIT;
import static io.ringkv.common.wire.Opcode.EXPIRE_KEYS;
import static io.ringkv.common.wire.Opcode.GRANT;
import static io.ringkv.common.wire.Opcode.INCREMENT;
import static io.ringkv.common.wire.Opcode.RENEW;
import static io.ringkv.common.wire.Opcode.RESTORE_MARK;
import static io.ringkv.common.wire.Opcode.REVOKE;
import static io.ringkv.shard.Level2Shard.write;
import static io.ringkv.shard.ShardFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.LeasesResult;
import io.ringkv.rpc.TxnId;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.shardlog.proto.RestoreMarkOp;
import io.ringkv.store.query.ExpiryQueries;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ExpiryOperationsTest {
    private final Level2Shard shard = new Level2Shard();

    /** What a leader would propose at this time. */
    private ExpireKeysOp dueAt(long millis) {
        return ExpireKeysOp.newBuilder()
                .addAllKeys(ExpiryQueries.deadlines(shard, 0, millis).due())
                .build();
    }

    private ExpireKeysOp keysOf(ByteString lease) {
        return ExpireKeysOp.newBuilder()
                .addAllKeys(ExpiryQueries.keysOf(shard, List.of(lease)).getOrDefault(lease, List.of()))
                .addEndedLeases(lease)
                .build();
    }

    private ByteString grant() {
        return TxnMessages.leaseId(
                new Token(7),
                shard.send(
                                GRANT,
                                GrantOp.newBuilder()
                                        .setToken(7)
                                        .setTtlMillis(5_000)
                                        .build())
                        .revision());
    }

    private static LeaseOp of(ByteString lease) {
        return LeaseOp.newBuilder().setLease(lease).build();
    }

    private int living(LeasesOp.Builder operation) {
        return ((LeasesResult) Objects.requireNonNull(ExpiryQueries.leases(shard, operation.build(), 0, 1, id -> true)
                        .body()))
                .getLeasesCount();
    }

    @Test
    void aShardRefusesLeasesBeyondItsLimitUntilOneEnds() {
        ByteString first = grant();
        for (int granted = 1; granted < Limits.MAX_LEASES; granted++) {
            grant();
        }
        GrantOp more = GrantOp.newBuilder().setToken(7).setTtlMillis(5_000).build();

        assertThat(shard.send(GRANT, more).code()).isEqualTo(ErrorCode.TOO_MANY_LEASES);
        shard.send(REVOKE, of(first));
        assertThat(shard.fixture.state().sessions().usage().leases().of(TableUsage.userOf(first)))
                .isEqualTo(Limits.MAX_LEASES - 1);
        assertThat(shard.send(GRANT, more).code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aKeyExpiresOnlyAfterItsDeadlineAndLeavesNothing() {
        shard.at(100).txn(write("k", "1").setTtlMillis(1_000));
        ExpireKeysOp expire = dueAt(1_101);

        assertThat(dueAt(1_100).getKeysList()).isEmpty();
        assertThat(shard.at(1_100).send(EXPIRE_KEYS, expire).number()).isZero();
        assertThat(shard.at(1_101).send(EXPIRE_KEYS, expire).number()).isEqualTo(1);
        assertThat(shard.fixture.records()).isEmpty();
    }

    @Test
    void aLateProposalSparesKeysThatWereWrittenAgainButNotOneThatWasIncremented() {
        shard.txn(
                write("longer", "1").setTtlMillis(1_000),
                write("plain", "1").setTtlMillis(1_000),
                write("counter", "1").setTtlMillis(1_000));
        ExpireKeysOp expire = dueAt(2_000);
        shard.txn(write("longer", "2").setTtlMillis(9_000));
        shard.put("plain", "2");
        shard.send(INCREMENT, ShardFixture.increment("counter", 1));

        shard.at(2_000).send(EXPIRE_KEYS, expire);

        assertThat(Stream.of("longer", "plain", "counter").map(shard::value)).containsExactly("2", "2", "absent");
        assertThat(shard.summary().counts().indexEntries()).isEqualTo(1);
    }

    @Test
    void aLockedKeyExpiresOnlyAfterItsTransaction() {
        long revision = shard.txn(write("k", "1").setTtlMillis(1_000)).revision();
        TxnId id = shard.reserve();
        shard.prepare(id, Level2Shard.read("k", revision));

        assertThat(shard.at(2_000).send(EXPIRE_KEYS, dueAt(2_000)).number()).isZero();
        shard.finish(ABORT, id, 0);
        assertThat(shard.send(EXPIRE_KEYS, dueAt(2_000)).number()).isEqualTo(1);
    }

    @Test
    void renewalAndExpiryInOneEntryAreDecidedByTheirOrder() {
        ByteString lease = grant();

        List<OperationOutcome> renewedFirst = shard.fixture
                .at(6_000)
                .control(RENEW, of(lease))
                .control(EXPIRE_KEYS, dueAt(6_000))
                .apply();
        List<OperationOutcome> expiredFirst = shard.fixture
                .at(12_000)
                .control(EXPIRE_KEYS, dueAt(12_000))
                .control(RENEW, of(lease))
                .apply();

        assertThat(renewedFirst).extracting(OperationOutcome::number).containsExactly(5_000L, 0L);
        assertThat(expiredFirst)
                .extracting(OperationOutcome::code)
                .containsExactly(ErrorCode.OK, ErrorCode.LEASE_ENDED);
        assertThat(shard.fixture.records()).isEmpty();
        assertThat(grant()).isNotEqualTo(lease);
    }

    @Test
    void theEndOfALeaseDeletesOnlyKeysThatAreStillAttached() {
        ByteString ended = grant();
        ByteString other = grant();
        shard.txn(
                write("gone", "1").setLease(ended),
                write("moved", "1").setLease(ended),
                write("kept", "1").setLease(other));
        assertThat(ExpiryQueries.attachments(shard, new byte[0]).stream()
                        .map(ExpiryIndex::leaseOf)
                        .distinct()
                        .toList())
                .containsExactly(ended, other);
        assertThat(ExpiryQueries.attachments(shard, ExpiryIndex.byLease(ended, new byte[] {-1})).stream()
                        .map(ExpiryIndex::leaseOf))
                .containsExactly(other);
        shard.send(REVOKE, of(ended));
        ExpireKeysOp expire = keysOf(ended);
        shard.txn(write("moved", "2").setLease(other));

        shard.send(EXPIRE_KEYS, expire);

        assertThat(Stream.of("gone", "moved", "kept").map(shard::value)).containsExactly("absent", "2", "1");
        assertThat(living(LeasesOp.newBuilder().addLeases(ended))).isZero();
        assertThat(living(LeasesOp.newBuilder())).isEqualTo(1);
    }

    @Test
    void aKeyWhoseLeaseEndsBetweenPrepareAndCommitIsStillFound() {
        ByteString lease = grant();
        TxnId id = shard.reserve();
        long prepareId =
                shard.prepare(id, List.of(), write("late", "1").setLease(lease)).revision();
        shard.send(REVOKE, of(lease));
        shard.finish(COMMIT, id, prepareId);

        assertThat(keysOf(lease).getKeysList()).containsExactly(ByteString.copyFrom(InternalKey.data(bytes("late"))));
    }

    @Test
    void aRecoveryWithLossEndsTheLeasesAndTheHistory() {
        shard.retain();
        ByteString lease = grant();

        shard.send(
                RESTORE_MARK,
                RestoreMarkOp.newBuilder()
                        .setIncarnation(2)
                        .setRevision(1_000_000)
                        .build());
        shard.fixture.ofIncarnation(2);

        assertThat(shard.send(RENEW, of(lease)).code()).isEqualTo(ErrorCode.LEASE_ENDED);
        assertThat(living(LeasesOp.newBuilder())).isZero();
        assertThat(shard.summary().historyFloor(shard.meta())).isEqualTo(1_000_000);
        assertThat(shard.summary().counts().historyBytes()).isZero();
    }
}
