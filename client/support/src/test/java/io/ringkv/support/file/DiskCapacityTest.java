package io.ringkv.support.file;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DiskCapacityTest {
    @Test
    void reservedBlocksDoNotCountAsUsed() {
        assertThat(DiskCapacity.of(250, 200, 50)).isEqualTo(100);
        assertThat(DiskCapacity.of(250, 200, 200)).isEqualTo(250);
    }

    @Test
    void aDeletionBetweenTheReadingsDoesNotEnlargeTheDisk() {
        assertThat(DiskCapacity.of(250, 200, 210)).isEqualTo(250);
    }
}
