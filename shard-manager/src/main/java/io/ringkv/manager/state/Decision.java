package io.ringkv.manager.state;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.LevelRefusal;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.manager.proto.ManagerEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of evaluating a command: its events (none if the state is already as requested), or a refusal.
 *
 * @param events what happens, in order; {@link ClusterMachine} adds their numbers, time and position
 * @param refusal why nothing happens, or null
 */
public record Decision(List<ManagerEvent> events, @Nullable Refusal refusal) {

    /** @throws IllegalArgumentException if a refusal comes with events */
    public Decision {
        events = List.copyOf(events);
        checkArgument(refusal == null || events.isEmpty(), "a refusal with events: %s", refusal);
    }

    public static Decision of(ManagerEvent.Builder event) {
        return of(List.of(event));
    }

    public static Decision of(List<ManagerEvent.Builder> events) {
        return new Decision(events.stream().map(ManagerEvent.Builder::build).toList(), null);
    }

    public static Decision nothing() {
        return new Decision(List.of(), null);
    }

    public static Decision refuse(ErrorCode code, String sentence) {
        return new Decision(List.of(), Refusal.of(code, sentence));
    }

    public static Decision refuse(ErrorCode code, LevelRefusal refusal) {
        return refuse(code, refusal.sentence(), LevelRefusal.ADVICE + ".");
    }

    public static Decision refuse(ErrorCode code, String sentence, String advice) {
        return new Decision(List.of(), new Refusal(code, sentence, advice));
    }
}
