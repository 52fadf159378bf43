package io.ringkv.shardlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.wire.Opcode;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class GoldenEntriesTest {

    @ParameterizedTest
    @MethodSource(GoldenEntries.LEVELS)
    void goldenEntriesAreReadAndWrittenAgainByteForByte(int level) throws Exception {
        for (GoldenEntries.Golden golden : GoldenEntries.ofLevel(level)) {
            LogEntry entry = LogEntry.parse(golden.bytes());
            EntryEncoder encoder = new EntryEncoder();
            OperationCursor cursor = entry.operations();
            while (cursor.next()) {
                add(encoder, cursor);
            }
            assertThat(encoder.finish(entry.header())).as(golden.name()).isEqualTo(golden.bytes());
        }
    }

    @ParameterizedTest
    @MethodSource(GoldenEntries.LEVELS)
    void goldenEntriesShowEveryTypeOfTheirLevel(int level) throws Exception {
        Set<Opcode> seen = EnumSet.noneOf(Opcode.class);
        for (GoldenEntries.Golden golden : GoldenEntries.ofLevel(level)) {
            OperationCursor cursor = LogEntry.parse(golden.bytes()).operations();
            while (cursor.next()) {
                seen.add(cursor.type());
            }
        }
        assertThat(seen)
                .containsExactlyElementsOf(Opcode.LOGGED.stream()
                        .filter(type -> type.firstLevel() <= level)
                        .toList());
    }

    private static void add(EntryEncoder encoder, OperationCursor cursor) {
        if (cursor.opening()) {
            encoder.addOpening(
                    cursor.type(),
                    cursor.clientHigh(),
                    cursor.clientLow(),
                    cursor.idleMillis(),
                    cursor.sequence(),
                    cursor.floor(),
                    cursor.array(),
                    cursor.bodyOffset(),
                    cursor.bodyLength());
        } else if (cursor.type().inSession()) {
            encoder.add(
                    cursor.type(),
                    cursor.session(),
                    cursor.sequence(),
                    cursor.floor(),
                    cursor.array(),
                    cursor.bodyOffset(),
                    cursor.bodyLength());
        } else {
            encoder.add(cursor.type(), cursor.array(), cursor.bodyOffset(), cursor.bodyLength());
        }
    }
}
