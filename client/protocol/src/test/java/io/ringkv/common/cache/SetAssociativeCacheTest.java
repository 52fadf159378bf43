package io.ringkv.common.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SetAssociativeCacheTest {
    private SetAssociativeCache<String> cache = new SetAssociativeCache<>(1, 2, 1 << 20, String::length);

    private static CacheKey key(String text) {
        return new CacheKey(1, text.getBytes(UTF_8));
    }

    private void put(String key, String value) {
        cache.write(key(key), cached -> value);
    }

    private void fill(CacheKey key, String value) {
        cache.fill(key, (cached, isReserved) -> isReserved ? value : cached);
    }

    @Test
    void aFullSetEvictsItsLeastRecentlyUsedEntry() {
        put("a", "1");
        put("b", "2");
        assertThat(cache.get(key("a"))).isEqualTo("1");
        put("c", "3");

        assertThat(cache.get(key("b"))).isNull();
        assertThat(cache.get(key("a"))).isEqualTo("1");
        assertThat(cache.get(key("c"))).isEqualTo("3");
        assertThat(cache.get(new CacheKey(2, "c".getBytes(UTF_8)))).isNull();
        assertThat(cache.bytes()).isEqualTo(2L * (SetAssociativeCache.ENTRY_BYTES + 2));
    }

    @Test
    void keysWithOneHashTagSpreadOverTheSets() {
        cache = new SetAssociativeCache<>(1024, 8, 1 << 20, String::length);
        IntStream.range(0, 2_000).forEach(i -> put("{tag}" + i, "v"));

        assertThat(IntStream.range(0, 2_000).filter(i -> cache.get(key("{tag}" + i)) != null))
                .hasSizeGreaterThan(1_990);
    }

    @Test
    void staysWithinItsSize() {
        cache = new SetAssociativeCache<>(64, 8, 100_000, String::length);
        for (int i = 0; i < 2_000; i++) {
            put("key" + i % 700, "v".repeat(i * 37 % 5_000));
            assertThat(cache.bytes()).isLessThanOrEqualTo(100_000);
        }
        assertThat(cache.bytes()).isGreaterThan(50_000);

        cache.clear();
        assertThat(cache.bytes()).isZero();
    }

    @Test
    void aValueThatIsTooLargeEvictsItsPredecessor() {
        put("a", "v".repeat(SetAssociativeCache.MAX_VALUE_BYTES));
        assertThat(cache.get(key("a"))).isNotNull();

        put("a", "v".repeat(SetAssociativeCache.MAX_VALUE_BYTES + 1));
        assertThat(cache.get(key("a"))).isNull();
    }

    @Test
    void aSlowReaderCannotUseThePlaceholderOfALaterOne() {
        CacheKey slow = key("a");
        CacheKey later = key("a");
        cache.reserve(slow);
        cache.write(key("a"), cached -> null);
        cache.reserve(later);

        fill(slow, "old");
        assertThat(cache.get(key("a"))).isNull();
        fill(later, "new");
        assertThat(cache.get(key("a"))).isEqualTo("new");
    }

    @Test
    void clearingRemovesPlaceholders() {
        CacheKey reader = key("a");
        cache.reserve(reader);
        cache.clear();
        fill(reader, "old");

        assertThat(cache.get(key("a"))).isNull();
    }
}
