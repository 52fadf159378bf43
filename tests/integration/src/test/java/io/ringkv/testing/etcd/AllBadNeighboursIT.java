package io.ringkv.testing.etcd;

import io.ringkv.common.Rotation;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** A {@link BadNeighbour} for each call of etcd's API. {@code -Dringkv.calls='Lease.*'} chooses some. */
@Tag("soak")
final class AllBadNeighboursIT {
    @TestFactory
    Stream<DynamicTest> aFloodFailsNoCallOfAnotherTenant() {
        return BadNeighbourIT.floods(Rotation.share(Floods.chosenCalls(), 5));
    }
}
