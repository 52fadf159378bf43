package io.ringkv.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.table.DiskError;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import org.junit.jupiter.api.Test;

class ReplicaFaultTest {

    @Test
    void namesTheFileBehindAFailedOpening() {
        Exception failure = new IllegalStateException("not started", new AccessDeniedException("/data/log"));

        assertThat(ReplicaFault.ofOpening(failure, true).code()).isEqualTo(ErrorCode.DATA_DIRECTORY_UNREADABLE);
        assertThat(ReplicaFault.ofOpening(failure, true).reason()).contains("AccessDeniedException: /data/log");
        assertThat(ReplicaFault.ofOpening(new IllegalStateException(), true).code())
                .isEqualTo(ErrorCode.INTERNAL);
    }

    @Test
    void recognizesAFullDisk() {
        String full = "No space left on device";

        assertThat(ReplicaFault.ofOpening(new IOException(), false).code()).isEqualTo(ErrorCode.DISK_FULL);
        assertThat(ReplicaFault.ofOpening(new IOException(full), true).code()).isEqualTo(ErrorCode.DISK_FULL);
        assertThat(ReplicaFault.ofState(full, DiskError.of(new StoreException("failed", new IOException(full))))
                        .code())
                .isEqualTo(ErrorCode.DISK_FULL);
    }

    @Test
    void tellsDamageFromAnEntryOfANewerReleaseAndFromABug() {
        Exception newer = new EntryFormatException(EntryFormatException.Reason.UNKNOWN_LEVEL, "level 9");

        assertThat(ReplicaFault.ofState("wrong checksum", DiskError.CORRUPT).code())
                .isEqualTo(ErrorCode.STORE_CORRUPT);
        assertThat(ReplicaFault.ofState("failed at 5: " + newer.getMessage(), null)
                        .code())
                .isEqualTo(ErrorCode.LOG_ENTRY_UNKNOWN);
        assertThat(ReplicaFault.ofState("failed at 5: null", null).code()).isEqualTo(ErrorCode.INTERNAL);
    }

    @Test
    void boundsTheReason() {
        assertThat(ReplicaFault.ofState("x".repeat(100_000), null).reason()).hasSize(500);
    }
}
