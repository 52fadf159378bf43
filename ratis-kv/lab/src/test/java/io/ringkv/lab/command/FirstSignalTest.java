package io.ringkv.lab.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.cluster.EmbeddedCluster;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jline.utils.Signals;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** With signals to this very process, of a kind that ends nothing. */
@EnabledOnOs(OS.LINUX)
final class FirstSignalTest {
    private static final String NAME = "URG";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final AtomicInteger taken = new AtomicInteger();
    private final AtomicInteger left = new AtomicInteger();
    private final Object before = Signals.register(NAME, left::incrementAndGet);

    @AfterEach
    void leaveNothing() {
        Signals.unregister(NAME, before);
    }

    private static void raise() {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Object sent = signal.getConstructor(String.class).newInstance(NAME);
            signal.getMethod("raise", signal).invoke(null, sent);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A user who presses Ctrl-C repeatedly must be able to stop the lab. */
    @Test
    void takesTheFirstAndLeavesTheNextToWhoTookThemBefore() {
        try (FirstSignal signal = new FirstSignal(NAME)) {
            signal.take(taken::incrementAndGet);
            assertThat(signal.came()).isFalse();

            raise();
            EmbeddedCluster.await(TIMEOUT, () -> taken.get() > 0, () -> "the first is not taken");
            EmbeddedCluster.await(TIMEOUT, this::isLeftToOthers, () -> "the next are taken, too");

            assertThat(signal.came()).isTrue();
            assertThat(taken).hasValue(1);
        }
    }

    private boolean isLeftToOthers() {
        raise();
        return left.get() > 0;
    }

    @Test
    void takesNoneBeforeItIsToldToAndAfterTheEnd() {
        try (FirstSignal signal = new FirstSignal(NAME)) {
            raise();
            EmbeddedCluster.await(TIMEOUT, () -> left.get() == 1, () -> "taken too early");
            signal.take(taken::incrementAndGet);
        }

        raise();
        EmbeddedCluster.await(TIMEOUT, () -> left.get() == 2, () -> "taken too late");
        assertThat(taken).hasValue(0);
    }
}
