package io.ringkv.store.engine.budget;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.server.fake.FakeDisk;
import io.ringkv.store.disk.DiskSpace;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class DiskReserveTest {
    private final FakeDisk disk = new FakeDisk();
    private final DiskReserve reserve = new DiskReserve(disk, 100);

    @Test
    void waitsUntilThereIsRoomForTheSnapshotAndTheReserve() throws IOException {
        disk.use(50);
        assertThatThrownBy(() -> reserve.requireForSpare(401))
                .isInstanceOf(IOException.class)
                .hasMessage("A snapshot of 401 bytes would leave less than 100 bytes free on the disk");
        reserve.requireForSpare(400);

        disk.use(40);

        reserve.requireForSpare(401);
    }

    @Test
    void allowsAMergeOnlyWithEnoughFreeSpace() throws IOException {
        disk.use(50);

        reserve.require(266);
        assertThatThrownBy(() -> reserve.require(268)).isInstanceOf(DiskReserve.NoSpaceException.class);
    }

    @Test
    void asksNothingOfADiskThatNothingIsKnownOf() throws IOException {
        assertThatCode(() -> new DiskReserve(DiskSpace.UNKNOWN, 100).requireForSpare(Long.MAX_VALUE))
                .doesNotThrowAnyException();
    }
}
