package io.ringkv.client.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardMapHistory;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import java.net.ConnectException;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class EndpointRotationTest {

    private static final HostPort A = new HostPort("a", 1);
    private static final HostPort B = new HostPort("b", 2);

    private final EndpointRotation rotation = new EndpointRotation(List.of(A, B), new Random(1));

    @Test
    void suggestsTheClientPortForAnHttpPort() {
        Status http = Status.INTERNAL.withDescription(
                "First received frame was not SETTINGS. Hex dump for first 5 bytes: 485454502f");
        rotation.failed(new HostPort("a", 7403), FailureStatus.fromStatus(http, null));
        rotation.failed(B, refused());

        assertThat(rotation.explain()).hasMessageContainingAll("NO_ENDPOINT_REACHABLE", "an HTTP port", "a:7400");
    }

    @Test
    void saysSoIfNoAddressIsAClientPort() {
        rotation.failed(A, FailureStatus.fromStatus(Status.UNIMPLEMENTED, null));
        rotation.failed(B, refused());
        assertThat(rotation.explain().code()).isEqualTo(ErrorCode.NO_ENDPOINT_REACHABLE);

        Status http = Status.INTERNAL.withCause(new IllegalStateException("First received frame was not SETTINGS."));
        rotation.failed(B, FailureStatus.fromStatus(http, null));
        assertThat(rotation.explain().code()).isEqualTo(ErrorCode.MALFORMED_FRAME);
    }

    @Test
    void passesOnTheRefusalOfAnOlderRelease() {
        RingKvException older = Migration.servedByOlderRelease(ErrorCode.OPERATION_UNSUPPORTED, "A", 3)
                .build();
        rotation.failed(A, older);
        rotation.failed(B, older);

        assertThat(rotation.explain()).isSameAs(older);
    }

    @Test
    void triesOneAfterTheOtherAndPausesAfterARound() {
        HostPort first = rotation.next(null);
        assertThat(rotation.failed(first, refused())).isZero();
        HostPort second = rotation.next(null);
        assertThat(List.of(first, second)).containsExactlyInAnyOrder(A, B);
        assertThat(rotation.failed(second, refused())).isBetween(50L, 100L);
        assertThat(rotation.next(null)).isEqualTo(first);
    }

    /** Otherwise thousands of clients would reconnect to the same server after a fault. */
    @Test
    void clientsBeginAtDifferentEndpoints() {
        Random random = new Random(1);
        Set<HostPort> first = new HashSet<>();
        for (int client = 0; client < 50; client++) {
            first.add(new EndpointRotation(List.of(A, B), random).next(null));
        }

        assertThat(first).containsExactlyInAnyOrder(A, B);
    }

    @Test
    void countsTheRoundsInWhichAllEndpointsFailed() {
        for (int i = 0; i < 5; i++) {
            long unused = rotation.failed(rotation.next(null), refused());
        }
        assertThat(rotation.rounds()).isEqualTo(2);
        rotation.succeeded();
        assertThat(rotation.rounds()).isZero();
    }

    @Test
    void pausesGrowUpToALimit() {
        long longest = 0;
        for (int i = 0; i < 40; i++) {
            longest = Math.max(longest, rotation.failed(rotation.next(null), refused()));
        }

        assertThat(longest).isBetween(1_000L, 2_000L);
    }

    @Test
    void alsoTriesWhatTheMapNames() {
        ShardMap map = new ShardMapHistory(1, 3, 0).maps().get(0);
        Set<HostPort> tried = new HashSet<>();
        for (int i = 0; i < 2 + map.servers().size() + map.managers().size(); i++) {
            tried.add(rotation.next(map));
        }

        assertThat(tried)
                .contains(A, B)
                .contains(HostPort.parse(map.servers().get(0).clientAddress()))
                .contains(HostPort.parse(map.managers().get(0).clientAddress()));
    }

    @Test
    void explainsWhatWasWrongWithEachAddress() {
        rotation.failed(A, refused());

        RingKvException reason = rotation.explain();

        assertThat(reason.code()).isEqualTo(ErrorCode.NO_ENDPOINT_REACHABLE);
        assertThat(reason).hasMessageContaining("a:1, b:2").hasMessageContaining("a:1: UNAVAILABLE");
    }

    @Test
    void saysWhatLiesBehindAFailedCall() {
        Status status = Status.UNAVAILABLE
                .withDescription("io exception")
                .withCause(new ConnectException("Connection refused"));
        rotation.failed(A, FailureStatus.toException(status.asRuntimeException()));

        assertThat(rotation.explain()).hasMessageContaining("a:1: Connection refused");
    }

    @Test
    void tellsAMissingClusterFromMissingProcesses() {
        rotation.withoutMap(A);
        rotation.failed(B, refused());

        assertThat(rotation.explain().code()).isEqualTo(ErrorCode.NOT_BOOTSTRAPPED);
    }

    private static RingKvException refused() {
        return new RingKvException(ErrorCode.UNAVAILABLE, "Connection refused");
    }
}
