package io.ringkv.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import site.ycsb.StringByteIterator;

final class YcsbBindingTest {
    @Test
    void decodesAllFieldsOrTheWantedOnes() {
        Map<String, String> fields = Map.of("a", "one", "b", "", "c", "three");
        Bytes record = YcsbBinding.encode(StringByteIterator.getByteIteratorMap(fields));

        assertThat(StringByteIterator.getStringMap(YcsbBinding.decode(record, null)))
                .isEqualTo(fields);
        assertThat(StringByteIterator.getStringMap(YcsbBinding.decode(record, Set.of("c"))))
                .isEqualTo(Map.of("c", "three"));
    }
}
