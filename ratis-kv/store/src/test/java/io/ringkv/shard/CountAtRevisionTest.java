package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.CountOp;
import io.ringkv.rpc.CountResult;
import io.ringkv.store.query.CountQueries;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CountAtRevisionTest {
    private final Level2Shard shard = new Level2Shard();

    private CountResult count(long revision, boolean manyChanges) {
        CountOp.Builder count = CountOp.newBuilder().setRevision(revision).setManyChanges(manyChanges);
        count.getSpanBuilder().setTokens(Level2Shard.RING);
        return (CountResult)
                Objects.requireNonNull(CountQueries.count(shard, count.build()).body());
    }

    @Test
    void readsTheKeysOnceTheChangesAreTooManyToCorrectTheCount() {
        shard.retain();
        long revision = shard.put("a", "").revision();
        shard.put("b", "");
        CountResult corrected = CountResult.newBuilder().setKeys(1).build();
        CountResult read = corrected.toBuilder().setManyChanges(true).build();

        assertThat(count(revision, false)).isEqualTo(corrected);
        assertThat(count(revision, true)).isEqualTo(read);
        IntStream.range(0, 20).forEach(i -> shard.put("b", "" + i));
        assertThat(count(revision, false)).isEqualTo(read);
    }
}
