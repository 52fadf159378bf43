package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Replica;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ShardRecord;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.testing.lab.check.Verdict;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Replicas are equal only if all report the same digest for one entry; even a repaired divergence is reported. */
final class ReplicaWatchTest {
    private static final long MILLI = 1_000_000;
    private static final ByteString GROUP = ByteString.copyFromUtf8("group");
    private static final Map<ByteString, Long> FROM_ENTRY_10 = Map.of(GROUP, 10L);

    private final ReplicaWatch watch = new ReplicaWatch();

    private void hear(long atMillis, ReplicaStatus.Builder... replicas) {
        ShardRecord.Builder record = ShardRecord.newBuilder().setShard(1).setGroupId(GROUP);
        for (long server = 1; server <= 3; server++) {
            record.addReplicas(Replica.newBuilder().setServerId(server));
        }
        ShardStatus.Builder shard = ShardStatus.newBuilder().setRecord(record);
        for (ReplicaStatus.Builder replica : replicas) {
            shard.addReplicas(replica);
        }
        watch.see(ClusterStatus.newBuilder().addShards(shard).build(), atMillis * MILLI);
    }

    private static ReplicaStatus.Builder replica(long server, long index, String digest) {
        return ReplicaStatus.newBuilder()
                .setServerId(server)
                .setCommitIndex(index)
                .setDigestIndex(index)
                .setDigest(ByteString.copyFromUtf8(digest));
    }

    private ReplicaFindings findings() {
        return watch.findings(FROM_ENTRY_10, 100 * MILLI);
    }

    @Test
    void agreesWhenTheLastReplicaHasSaidTheSame() {
        hear(150, replica(1, 12, "x"), replica(2, 12, "x"), replica(3, 11, "w"));
        assertThat(findings().verdict()).isEqualTo(Verdict.UNKNOWN);

        hear(350, replica(1, 12, "x"), replica(2, 12, "x"), replica(3, 12, "x"));

        assertThat(findings().verdict()).isEqualTo(Verdict.OK);
        assertThat(findings().convergedMillis()).isEqualTo(250);
        assertThat(findings().shards())
                .singleElement()
                .satisfies(agreement -> assertThat(agreement.index()).isEqualTo(12));
    }

    @Test
    void whatWasEqualBeforeTheLastWritesProvesNothing() {
        hear(150, replica(1, 9, "x"), replica(2, 9, "x"), replica(3, 9, "x"));

        assertThat(findings().verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void agreesAtAMarkWhileOthersWrite() {
        hear(
                150,
                replica(1, 1030, "x").setMarkIndex(1024).setMarkDigest(ByteString.copyFromUtf8("m")),
                replica(2, 1024, "m"),
                replica(3, 1027, "z").setMarkIndex(1024).setMarkDigest(ByteString.copyFromUtf8("m")));

        assertThat(findings().verdict()).isEqualTo(Verdict.OK);
    }

    @Test
    void remembersADivergenceThatWasRepaired() {
        hear(50, replica(1, 12, "x"), replica(2, 12, "x"), replica(3, 12, "y"));
        hear(350, replica(1, 15, "z"), replica(2, 15, "z"), replica(3, 15, "z"));

        assertThat(findings().verdict()).isEqualTo(Verdict.VIOLATED);
        assertThat(findings().sentence()).contains("shard 1 after entry 12");
    }

    @Test
    void comparesWhatWasSaidAtDifferentTimes() {
        hear(50, replica(1, 12, "x"));
        hear(350, replica(1, 20, "z"), replica(2, 12, "y"));

        assertThat(findings().verdict()).isEqualTo(Verdict.VIOLATED);
    }

    @Test
    void isUnknownWithoutReports() {
        assertThat(findings().verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(findings().sentence()).isEqualTo("no manager reported the state of the replicas");
    }
}
