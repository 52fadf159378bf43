package io.ringkv.etcd.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LastDeletionsTest {
    @Test
    void givesAllKeysOrNone() {
        LastDeletions deletions = new LastDeletions();
        ByteString key = ByteString.copyFrom(new byte[1_024]);
        assertThat(deletions.keys()).contains(List.of());

        deletions.add(key);
        assertThat(deletions.keys()).contains(List.of(key));

        Collections.nCopies(1_024, key).forEach(deletions::add);
        assertThat(deletions.keys()).isEmpty();
    }
}
