package io.ringkv.app.updater.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.updater.plan.NodePod.State;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A pod is the first letter of its state, or c if it is starting, in upper case if it is up to date. Its name is its
 * position.
 */
final class UpdatePlanTest {
    private static final String POD_KINDS = "rRuUsScCa";
    private static final List<State> STATES =
            List.of(State.READY, State.UNREADY, State.STOPPED, State.STARTING, State.ABSENT);

    @ParameterizedTest
    @CsvSource({
        "RRR, 3, 3, done",
        "RRR, 3, 2, 'Waiting for 3 pods: 3 exist, 3 are up to date, and 2 are available'",
        "RRR, 5, 3, 'Waiting for 3 pods: 5 exist, 3 are up to date, and 3 are available'",
        "rrr, 3, 3, evict 0",
        "Rrr, 3, 3, evict 1",
        "Rrr, 3, 2, 'Waiting for 3 pods: 3 exist, 1 are up to date, and 2 are available'",
        "Urr, 3, 2, Waiting for 0 to be ready",
        "Srr, 3, 2, Waiting for 0 to be ready",
        "arr, 2, 2, Waiting for 0 to be ready",
        "rru, 3, 2, evict 2",
        "rru, 4, 3, Waiting for 2 to be ready",
        "ruu, 3, 1, Waiting for 1 2 to be ready",
        "aru, 2, 1, Waiting for 0 2 to be ready",
        "urs, 3, 1, delete 2",
        "Srs, 3, 1, Waiting for 0 2 to be ready",
        "ars, 2, 1, Waiting for 0 2 to be ready",
        "Crs, 3, 1, Waiting for 0 2 to be ready",
        "rcu, 3, 1, Waiting for 1 2 to be ready",
        "Uss, 3, 0, delete 1",
        "sUS, 3, 0, delete 0",
        "SSRRR, 5, 3, Waiting for 0 1 to be ready"
    })
    void choosesTheStepOfTheManual(String letters, int existing, int available, String expected) {
        UpdateStep step = UpdatePlan.next(set(letters, existing, available), pods(letters));

        String actual = "done";
        if (step instanceof UpdateStep.Wait wait) {
            actual = wait.reason();
        } else if (step instanceof UpdateStep.Evict evict) {
            actual = "evict " + evict.pod().name();
        } else if (step instanceof UpdateStep.Delete delete) {
            actual = "delete " + delete.pod().name();
        }
        assertThat(actual).isEqualTo(expected);
    }

    /** The counts of the StatefulSet may lag behind its pods, so every count is tried with every state of four pods. */
    @Test
    void stopsARunningNodeOnlyIfItIsOutdatedAndAllOthersAreReady() {
        for (int number = 0; number < 9 * 9 * 9 * 9; number++) {
            StringBuilder letters = new StringBuilder();
            for (int rest = number; letters.length() < 4; rest /= 9) {
                letters.append(POD_KINDS.charAt(rest % 9));
            }
            for (int existing = 3; existing <= 5; existing++) {
                for (int available = 0; available <= existing; available++) {
                    checkInvariant(letters.toString(), existing, available);
                }
            }
        }
    }

    private static void checkInvariant(String letters, int existing, int available) {
        UpdateStep step = UpdatePlan.next(set(letters, existing, available), pods(letters));
        if (step instanceof UpdateStep.Evict evict) {
            int at = Integer.parseInt(evict.pod().name());
            assertThat(letters).matches("[rR]{" + at + "}[ruc][rR]*");
        } else if (step instanceof UpdateStep.Delete delete) {
            assertThat(letters.charAt(Integer.parseInt(delete.pod().name()))).isEqualTo('s');
            assertThat(letters).doesNotMatch("[a-zSC]*[SC][a-zSC]*");
        }
        assertThat(step instanceof UpdateStep.Done)
                .as("%s is done", letters)
                .isEqualTo(letters.equals("RRRR") && existing == 4 && available == 4);
    }

    @Test
    void isNotDoneWhileAPodIsOutdatedWhateverTheCountsSay() {
        assertThat(UpdatePlan.next(set("RRR", 3, 3), pods("RRr"))).isInstanceOf(UpdateStep.Evict.class);
    }

    private static NodeSet set(String letters, int existing, int available) {
        int updated = (int) letters.chars().filter(Character::isUpperCase).count();
        return new NodeSet("set", letters.length(), "new", existing, updated, available);
    }

    private static List<NodePod> pods(String letters) {
        List<NodePod> pods = new ArrayList<>();
        for (int at = 0; at < letters.length(); at++) {
            char letter = letters.charAt(at);
            State state = STATES.get(POD_KINDS.indexOf(letter) / 2);
            pods.add(
                    state == State.ABSENT
                            ? NodePod.absent("" + at)
                            : new NodePod("" + at, state, "uid", "1", Character.isUpperCase(letter) ? "new" : "old"));
        }
        return pods;
    }
}
