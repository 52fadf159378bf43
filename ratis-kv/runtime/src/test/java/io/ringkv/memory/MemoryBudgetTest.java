package io.ringkv.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.memory.MemoryBudget.Use;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryBudgetTest {

    private static final long MIB = 1 << 20;

    /** The usable heap is less than -Xmx by a survivor space. */
    @ParameterizedTest
    @CsvSource({
        "the default server on 4 GiB, 910, 8192, 1, 341",
        "the default server on 8 GiB, 1820, 8192, 1, 400",
        "a heap of 256 MiB, 227, 8192, 1, 40",
        "a small server, 92, 8192, 1, 20",
        "ten servers in a process, 989, 8192, 10, 20",
        "fifty servers in a test, 2730, 2730, 50, 8",
    })
    void usualSetupsHaveRoomForTheirReplicas(String setup, long heap, long direct, int servers, int replicas) {
        MemoryBudget budget = MemoryBudget.of(heap * MIB / servers, heap * MIB, direct * MIB);

        assertThat(budget.replicasMax()).as(setup).isGreaterThanOrEqualTo(replicas);
    }

    @ParameterizedTest
    @CsvSource({"56", "64", "92", "170", "910", "65536"})
    void theLimitsOfAllUsesAddUpToAtMostTheBudget(long heap) {
        MemoryBudget budget = MemoryBudget.of(0, heap * MIB, 1L << 40);
        long largestCache = budget.readCacheBytes(Long.MAX_VALUE);

        assertThat(Stream.of(Use.values()).mapToLong(budget::bytes).sum()).isLessThanOrEqualTo(heap * MIB);
        assertThat(budget.replicasMax() * MemoryBudget.REPLICA_HEAP_BYTES
                        + budget.writeBufferBytes(budget.readCacheBytes(0), budget.replicasMax()))
                .isLessThanOrEqualTo(budget.bytes(Use.REPLICAS) + budget.bytes(Use.WRITE_BUFFERS));
        assertThat(budget.writeBufferBytes(largestCache, budget.replicasMax())).isPositive();
        assertThat(largestCache + budget.writeBufferBytes(largestCache, 0))
                .isEqualTo(budget.readCacheBytes(0) + budget.writeBufferBytes());
    }

    @Test
    void theManualListsEveryShareAndMinimum() throws IOException {
        Path manual = Path.of(System.getProperty("ringkv.root"), "docs/internals/resources.md");
        List<String> rows = Files.readAllLines(manual).stream()
                .filter(line -> line.matches("[|] [0-9]+/64.*"))
                .toList();

        assertThat(rows)
                .zipSatisfy(
                        List.of(Use.values()),
                        (row, use) -> assertThat(row)
                                .startsWith("| " + use.parts() + "/64"
                                        + (use.bytesMin() == 0 ? "" : ", at least " + use.bytesMin() / MIB + " MiB")
                                        + " | ")
                                .containsIgnoringCase("**" + use.name().replace('_', ' ')));
    }

    @ParameterizedTest
    @CsvSource({"0, 32, 256", "8, 8, 256", "100, 100, 188", "5000, 192, 96"})
    void aReadCacheAboveItsShareShrinksTheWriteBuffers(long configured, long cache, long buffers) {
        MemoryBudget budget = new MemoryBudget(1024 * MIB, 1);

        assertThat(budget.readCacheBytes(configured * MIB)).isEqualTo(cache * MIB);
        assertThat(budget.writeBufferBytes(cache * MIB, 0)).isEqualTo(buffers * MIB);
    }

    @ParameterizedTest
    @CsvSource({"64, 7", "140, 26", "256, 55"})
    void replicasLeaveTheNetworkItsDirectMemoryInASmallContainer(long direct, int replicas) {
        assertThat(MemoryBudget.of(0, 1024 * MIB, direct * MIB).replicasMax()).isEqualTo(replicas);
    }

    @Test
    void aConfiguredBudgetIsBoundedAndGetsItsShareOfDirectMemory() {
        assertThat(MemoryBudget.of(256 * MIB, 1024 * MIB, 8192 * MIB))
                .isEqualTo(new MemoryBudget(256 * MIB, 2048 * MIB));
        assertThat(MemoryBudget.of(4096 * MIB, 1024 * MIB, 8192 * MIB).heapBytes())
                .isEqualTo(1024 * MIB);
        assertThat(MemoryBudget.of(1, 1024 * MIB, 8192 * MIB).heapBytes()).isEqualTo(32 * MIB);
    }

    @Test
    void namesTheLimitThatApplies() {
        assertThat(new MemoryBudget(64 * MIB, 8192 * MIB).describeLimit(24))
                .contains("has 24 replicas", "allows 24", "64 MiB", "RINGKV_HEAP");
        assertThat(new MemoryBudget(64 * MIB, 64 * MIB).describeLimit(13)).contains("allows 13", "MaxDirectMemorySize");
    }
}
