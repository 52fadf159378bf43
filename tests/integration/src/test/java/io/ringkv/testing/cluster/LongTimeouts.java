package io.ringkv.testing.cluster;

import io.ringkv.client.ReadOptions;
import io.ringkv.client.WriteOptions;
import java.time.Duration;

/** For operations that must succeed during a fault, however busy the machine is. */
public final class LongTimeouts {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    public static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(TIMEOUT);
    public static final ReadOptions READ = ReadOptions.defaults().withTimeout(TIMEOUT);

    private LongTimeouts() {}
}
