package io.ringkv.testing.lab.file;

import org.jspecify.annotations.Nullable;

/**
 * A parsed line of a history file that has not been interpreted yet.
 *
 * @param process a process number, or a name such as {@code nemesis}
 * @param type invoke, ok, fail or info
 * @param function name of the function
 * @param key the key, if the file has a separate field for it
 * @param value as {@link EdnReader} reads values
 * @param error why the operation failed
 * @param timeNanos the timestamp; negative if the file has none
 */
record RawEvent(
        @Nullable Object process,
        String type,
        String function,
        @Nullable String key,
        @Nullable Object value,
        String error,
        long timeNanos) {}
