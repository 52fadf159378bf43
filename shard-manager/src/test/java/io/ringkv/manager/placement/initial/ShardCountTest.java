package io.ringkv.manager.placement.initial;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.manager.placement.initial.ShardCount.Cores;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ShardCountTest {
    @ParameterizedTest
    @CsvSource({
        "1, 1, 2, 1, 2",
        "3, 1, 2, 3, 2",
        "3, 1, 64, 3, 5",
        "3, 3, 16, 3, 4",
        "5, 5, 4, 3, 2",
        "5, 5, 16, 3, 6",
        "5, 5, 2, 1, 5",
        "7, 7, 0, 3, 3",
        "50, 1, 2, 3, 17"
    })
    void givesEveryServerAndEveryFourCoresAReplica(int servers, int hosts, int cores, int replicas, int shards) {
        List<Cores> all = IntStream.range(0, servers)
                .mapToObj(number -> new Cores("host" + number % hosts, cores))
                .toList();

        assertThat(ShardCount.forCores(all, replicas)).isEqualTo(shards);
    }

    @Test
    void allLoopbackAddressesAreOneHost() {
        List<Cores> all = List.of(new Cores("127.0.0.2", 48), new Cores("[::1]", 48), new Cores("localhost", 0));

        assertThat(ShardCount.forCores(all, 3)).isEqualTo(4);
    }
}
