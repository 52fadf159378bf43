package io.ringkv.common.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.rpc.OperationType;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OpcodeTest {
    @Test
    void everyTypeOfTheProtocolHasARowUnlessItIsReserved() {
        Set<OperationType> without = EnumSet.allOf(OperationType.class);
        Stream.of(Opcode.values()).map(Opcode::type).forEach(without::remove);

        assertThat(without)
                .containsExactlyInAnyOrder(
                        OperationType.UNRECOGNIZED,
                        OperationType.OPERATION_TYPE_UNSPECIFIED,
                        OperationType.OPERATION_TYPE_MERGE_FREEZE,
                        OperationType.OPERATION_TYPE_MERGE_ABSORB,
                        OperationType.OPERATION_TYPE_VERIFY);
    }

    /** A server of that release would stop at an operation that was added to its level later. */
    @Test
    void releasedLevelsGetNoNewOperations() {
        List<List<Integer>> released = List.of(
                List.of(1, 2, 3, 4, 5, 32, 33, 34, 64, 65, 66, 67, 68, 69, 70, 80),
                List.of(
                        6, 7, 8, 9, 35, 36, 37, 38, 71, 72, 75, 76, 77, 78, 81, 82, 83, 84, 85, 86, 87, 88, 89, 90, 91,
                        92),
                List.of(10, 11, 12, 39, 40, 41, 93, 96, 97, 98),
                List.of(),
                List.of(13, 42),
                List.of(43),
                List.of());

        assertThat(IntStream.range(FeatureLevel.LOWEST, FeatureLevel.HIGHEST).mapToObj(OpcodeTest::numbersOfLevel))
                .as("the operations of each level below the highest; add a list when a level is released")
                .isEqualTo(released);
        assertThat(Opcode.values()).allMatch(opcode -> opcode.firstLevel() <= FeatureLevel.HIGHEST);
    }

    private static List<Integer> numbersOfLevel(int level) {
        return Stream.of(Opcode.values())
                .filter(opcode -> opcode.firstLevel() == level)
                .map(Opcode::number)
                .sorted()
                .toList();
    }
}
