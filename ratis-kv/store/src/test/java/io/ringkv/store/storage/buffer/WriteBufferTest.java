package io.ringkv.store.storage.buffer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class WriteBufferTest {

    private long granted;

    /** A cursor stays open across the writes, and memory is refused at random. */
    @Test
    void behavesLikeASortedMap() {
        for (long seed = 0; seed < 12; seed++) {
            Random random = new Random(seed);
            granted = 0;
            WriteBuffer buffer = new WriteBuffer(bytes -> random.nextBoolean() && grant(bytes));
            NavigableMap<byte[], byte[]> expected = new TreeMap<>(Arrays::compareUnsigned);
            int range = 1 + random.nextInt(seed % 2 == 0 ? 3_000 : 30);
            StoreCursor cursor = buffer.cursor(new byte[0]);
            byte[] at = new byte[0];
            for (int step = 0; step < 8_000; step++) {
                byte[] key = key(random.nextInt(range));
                // The second half mostly removes, which empties blocks of the index.
                if (random.nextInt(10) < (step < 4_000 ? 2 : 9)) {
                    buffer.remove(key);
                    expected.remove(key);
                } else {
                    byte[] record = new byte[random.nextInt(500) == 0 ? 300_000 : random.nextInt(60)];
                    random.nextBytes(record);
                    if (buffer.put(key, record)) {
                        expected.put(key, record);
                    }
                }
                assertThat(buffer.get(key)).as("seed %d", seed).isEqualTo(expected.get(key));
                Map.Entry<byte[], byte[]> next = expected.higherEntry(at);
                if (random.nextInt(300) == 0 || next == null) {
                    assertThat(cursor.next()).as("seed %d", seed).isEqualTo(next != null);
                    cursor = buffer.cursor(key);
                    next = expected.ceilingEntry(key);
                }
                assertThat(cursor.next()).as("seed %d", seed).isEqualTo(next != null);
                if (next == null) {
                    cursor = buffer.cursor(new byte[0]);
                    at = new byte[0];
                } else {
                    at = next.getKey();
                    assertThat(cursor.key()).as("seed %d", seed).isEqualTo(at);
                    assertThat(cursor.record()).as("seed %d", seed).isEqualTo(next.getValue());
                }
            }
            assertThat(buffer.bytes()).isEqualTo(granted);
        }
    }

    private boolean grant(long bytes) {
        granted += bytes;
        return true;
    }

    /** Keys of different lengths, some a prefix of others, with bytes that are negative if taken as signed. */
    private static byte[] key(int number) {
        return Integer.toString(number, 2).replace('0', '\u00f0').getBytes(StandardCharsets.ISO_8859_1);
    }
}
