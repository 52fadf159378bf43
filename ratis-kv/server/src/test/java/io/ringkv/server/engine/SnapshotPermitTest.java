package io.ringkv.server.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.server.disk.DiskSpace;
import io.ringkv.server.fake.FakeDisk;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SnapshotPermitTest {
    private final FakeDisk disk = new FakeDisk();
    private final SnapshotPermit permit = new SnapshotPermit(disk, 100);

    @Test
    void letsOneSnapshotBeWrittenAtATime() throws IOException {
        assertThat(permit.tryTake(10)).isTrue();
        assertThat(permit.tryTake(10)).isFalse();

        permit.release();

        assertThat(permit.tryTake(10)).isTrue();
    }

    @Test
    void waitsUntilThereIsRoomForTheSnapshotAndTheReserve() throws IOException {
        disk.use(50);
        assertThatThrownBy(() -> permit.tryTake(401))
                .isInstanceOf(IOException.class)
                .hasMessage("A snapshot of 401 bytes would leave less than 100 bytes free on the disk");
        assertThat(permit.tryTake(400)).as("a smaller one, by another shard").isTrue();
        permit.release();

        disk.use(40);

        assertThat(permit.tryTake(401)).isTrue();
    }

    @Test
    void allowsAMergeOnlyWithEnoughFreeSpace() throws IOException {
        disk.use(50);

        permit.require(266);
        assertThatThrownBy(() -> permit.require(268)).isInstanceOf(SnapshotPermit.NoSpaceException.class);
    }

    @Test
    void asksNothingOfADiskThatNothingIsKnownOf() throws IOException {
        assertThat(new SnapshotPermit(DiskSpace.UNKNOWN, 100).tryTake(Long.MAX_VALUE))
                .isTrue();
    }
}
