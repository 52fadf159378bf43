package io.ringkv.store.storage.mapdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.store.storage.NotInMemoryException;
import io.ringkv.store.storage.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TableFileTest {
    @Test
    void aReadThatRacesWithTheCloseFailsLikeALaterOne(@TempDir Path directory) throws Exception {
        Path path = Files.write(directory.resolve("table"), new byte[MapDbOptions.MIN_GROWTH_BYTES]);
        TableFile file = new TableFile(path, false);
        CountDownLatch reading = new CountDownLatch(1);
        FutureTask<Void> reads = new FutureTask<>(() -> {
            while (true) {
                try {
                    file.read(100, 100, Tier.PAGE_CACHE);
                } catch (NotInMemoryException e) {
                    file.read(100, 100, Tier.DISK);
                }
                reading.countDown();
            }
        });
        Thread.ofPlatform().daemon().start(reads);
        reading.await();

        file.close();
        file.close();

        assertThat(reads).failsWithin(Duration.ofMinutes(1)).withThrowableThat().withCauseInstanceOf(IOException.class);
        assertThatThrownBy(() -> file.read(100, 100, Tier.PAGE_CACHE)).isInstanceOf(NotInMemoryException.class);
        assertThatThrownBy(() -> file.read(100, 100, Tier.DISK)).isInstanceOf(IOException.class);
    }
}
