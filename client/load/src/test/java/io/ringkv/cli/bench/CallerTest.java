package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.lang.reflect.Proxy;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A caller counts what it is refused, and ends when it is told to. */
final class CallerTest {
    private static final int MOST_ASKED = 3;

    /** If the call itself throws, the caller must still finish, or the benchmark would wait for it indefinitely. */
    @ParameterizedTest
    @EnumSource
    void countsWhatTheClientRefusesAtOnce(CallerStyle style) {
        RingKvClient full = (RingKvClient) Proxy.newProxyInstance(
                RingKvClient.class.getClassLoader(),
                new Class<?>[] {RingKvClient.class},
                (proxy, method, arguments) -> {
                    throw new RingKvException(ErrorCode.CLIENT_QUEUE_FULL, "Full");
                });
        AtomicInteger asked = new AtomicInteger();
        Tally tally = new Tally();
        BenchCaller caller = new BenchCaller(
                Target.of(full),
                new BenchData(10, 16, 8),
                Workload.PUT,
                tally,
                () -> asked.getAndIncrement() == MOST_ASKED,
                new SplittableRandom(1));

        if (style == CallerStyle.ASYNC) {
            caller.runAsync();
        } else {
            caller.runBlocking();
        }

        caller.ended().orTimeout(30, TimeUnit.SECONDS).join();
        assertThat(tally.next().failures())
                .containsOnlyKeys(ErrorCode.CLIENT_QUEUE_FULL)
                .containsValue((long) MOST_ASKED);
    }
}
