package io.ringkv.store.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.shard.InternalKey;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class VitalRecordsTest {
    /** As feature level 5 writes it. It must never change. */
    private static final String SAMPLE = "01" + "02" + "01" + "020600" + "020801" + "01" + "0301006b";

    @Test
    void readsAndWritesTheSampleOfLevel5() {
        VitalRecords vital = VitalRecords.decode(new ByteReader(HexFormat.of().parseHex(SAMPLE)));
        ByteWriter out = new ByteWriter(16);
        vital.encode(out);

        assertThat(List.of(vital.parts(), vital.commits())).containsExactly(1, 2);
        assertThat(vital.records().get(0).getKey()).containsExactly(InternalKey.META, 0);
        assertThat(vital.lockedKeys()).containsExactly(InternalKey.data(new byte[] {'k'}));
        assertThat(HexFormat.of().formatHex(out.toByteArray())).isEqualTo(SAMPLE);
    }
}
