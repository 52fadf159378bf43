package io.ringkv.testing.lab.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** An operation is told in a line that a person can read. */
final class OperationTest {
    private static Operation members(int count) {
        Datum found = Datum.ofTexts(
                IntStream.range(0, count).mapToObj(Integer::toString).toList());
        return Operation.unplaced(3, Function.MEMBERS, "set", Datum.nothing(), found, Outcome.OK, "", 0, 1);
    }

    @Test
    void tellsWhatWasRead() {
        assertThat(members(3)).hasToString("process 3: members set -> ok [0, 1, 2]");
    }

    /** The proof of one lost element must not print megabytes of the elements that are present. */
    @Test
    void tellsTheFirstOfManyItemsAndTheirNumber() {
        assertThat(members(1_000_000).toString())
                .startsWith("process 3: members set -> ok [0, 1, 2, ")
                .endsWith(", 18, 19] and 999980 more, 1000000 in all");
    }
}
