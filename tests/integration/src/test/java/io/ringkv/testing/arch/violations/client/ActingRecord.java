package io.ringkv.testing.arch.violations.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;

/** Breaks a rule on purpose: records are values. */
record ActingRecord(Path file, Counter counter) {
    interface Counter {
        void increment();
    }

    CompletableFuture<Path> future() {
        return CompletableFuture.completedFuture(file);
    }

    void log() {
        LoggerFactory.getLogger(ActingRecord.class).info("event=acted");
    }

    void delete() throws IOException {
        Files.delete(file);
    }

    void command() {
        counter.increment();
    }
}
