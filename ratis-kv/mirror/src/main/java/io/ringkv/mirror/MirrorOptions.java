package io.ringkv.mirror;

import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.KeyspaceLimits;
import java.time.InstantSource;
import java.util.function.Consumer;

/**
 * How a process follows its sources.
 *
 * @param owner a random id of the process, other than 0
 * @param limits those that the operator has set, which take the place of the source's
 * @param once whether the process ends when each mirror has caught up
 * @param acceptsSource whether a source that does not continue its mirror may replace it
 * @param notes receives a sentence for each change of state, from any thread
 */
public record MirrorOptions(
        long owner,
        KeyspaceLimits limits,
        boolean withoutUsers,
        boolean once,
        boolean acceptsSource,
        NanoClock clock,
        InstantSource wallClock,
        Consumer<String> notes) {

    KeyspaceLimits limitsOf(Head source) {
        return source.limitsUnder(limits);
    }

    void note(String keyspace, String text) {
        notes.accept("Keyspace " + keyspace + " " + text.replaceFirst("\\.$", "") + ".");
    }
}
