package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.backup.PrefixRestore.Outcome;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.Entry;
import org.junit.jupiter.api.Test;

final class PrefixRestoreTest {
    @Test
    void aKeyThatHasOutlivedItsSavedDeadlineStays() {
        Entry saved =
                Entry.newBuilder().setExpiresAt(ExpiryTime.ofWallClock(1_000)).build();
        Entry permanent = Entry.getDefaultInstance();

        assertThat(PrefixRestore.compare(permanent, saved, 999)).isEqualTo(Outcome.REPLACED);
        assertThat(PrefixRestore.compare(null, saved, 999)).isEqualTo(Outcome.CREATED);
        assertThat(PrefixRestore.compare(permanent, saved, 1_001)).isEqualTo(Outcome.SKIPPED);
        assertThat(PrefixRestore.compare(null, saved, 1_001)).isEqualTo(Outcome.UNCHANGED);
    }
}
