package io.ringkv.store.storage.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.shard.Digest;
import io.ringkv.store.storage.MemoryStoreProvider;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.TableFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Pairs a layout with the merges that are due. A layout lists the runs from the newest, separated by slashes. A table
 * is written as its first and last key, its MiB, and the obsolete percentage: {@code af:64:50}. An older format may
 * follow. A merge has its reason, its number of runs and its keys.
 */
final class MergePolicyTest {
    private static final long MIB = 1 << 20;
    private static final MergePolicy SLICES = new MergePolicy(64 * MIB, TableFormat.COMPRESSED);

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            little garbage         | az:8:0 / am:64:10 nz:64:0         | 128 | false | ''
            full disk              | az:16:0 / am:64:25 nz:64:0        | 128 | true  | GARBAGE 2 am, LOW_SPACE 2 am
            one wasteful table     | gm:40:0 / af:64:0 gm:64:60 nz:64:0 | 192 | false | GARBAGE 2 gm, LOW_SPACE 2 gm
            wasteful neighbours    | az:64:0 / ab:64:0 cf:64:40 gm:64:60 nz:64:0 | 256 | false | GARBAGE 2 cm, LOW_SPACE 2 gm
            older runs stay        | gm:40:0 / gm:64:60 / az:640:0     | 700 | false | GARBAGE 2 gm, LOW_SPACE 2 gm
            unexplained garbage    | az:64:0 / az:64:0                 | 64  | false | GARBAGE 2 all
            small shard            | az:4:0 / az:16:100                | 4   | false | GARBAGE 2 all, LOW_SPACE 2 az
            tiny runs              | az:1:0 / az:1:0 / az:64:0         | 66  | false | RUNS 2 all
            older format           | af:64:0 gm:64:0:PLAIN np:64:0:LEGACY_UNBOUNDED qz:64:0 | 256 | false | GARBAGE 1 gp
            """)
    void choosesByTheLayout(String name, String layout, long liveMib, boolean eagerly, String expected)
            throws IOException {
        assertThat(due(SLICES, layout, liveMib, eagerly)).as(name).isEqualTo(expected);
    }

    @Test
    void mergesRunsOfSimilarSizeOnlyIfThereAreTooMany() throws IOException {
        assertThat(due(SLICES, "az:8:0 / ".repeat(7) + "az:640:0", 696, false)).isEmpty();
        assertThat(due(SLICES, "az:8:0 / ".repeat(8) + "az:640:0", 704, false)).isEqualTo("RUNS 8 all");
    }

    @Test
    void garbageCannotStarveTheMergesOfRuns() throws IOException {
        assertThat(due(SLICES, "az:8:0 / ".repeat(10) + "az:640:60", 400, false))
                .startsWith("GARBAGE");
        assertThat(due(SLICES, "az:8:0 / ".repeat(30) + "az:640:60", 400, false))
                .startsWith("RUNS 30");
    }

    @Test
    void aMergeNeedsRoomForOneTableOfEachRun() throws IOException {

        MergePolicy.Layout layout = new MergePolicy.Layout(runs("az:8:0 / am:64:0 nz:64:50"), 0, false);
        assertThat(SLICES.roomFor(layout.mergeOfAll(), layout.runs())).isEqualTo(72 * MIB);
    }

    private static String due(MergePolicy policy, String layout, long liveMib, boolean eagerly) throws IOException {
        return policy.due(new MergePolicy.Layout(runs(layout), liveMib * MIB, eagerly)).stream()
                .map(merge -> merge.reason() + " " + merge.runs().size() + " "
                        + (merge.range().covers(KeyRange.ALL)
                                ? "all"
                                : "" + (char) merge.range().from()[0]
                                        + (char) merge.range().end()[0]))
                .collect(Collectors.joining(", "));
    }

    private static List<Run> runs(String layout) throws IOException {
        List<Run> runs = new ArrayList<>();
        for (String run : layout.split(" / ", -1)) {
            List<Table> tables = new ArrayList<>();
            for (String text : run.split(" ", -1)) {
                String[] fields = text.split(":", -1);
                StoreProvider.Loader loader = new MemoryStoreProvider()
                        .load(Path.of(""), fields.length > 3 ? TableFormat.valueOf(fields[3]) : TableFormat.COMPRESSED);
                for (byte key : fields[0].getBytes(UTF_8)) {
                    loader.add(new byte[] {key}, new byte[1]);
                }
                Table table = new Table(
                        0,
                        loader.finish(Table.summary(new Digest(0, 0), 100, Long.parseLong(fields[1]) * MIB)),
                        ReadCache.OFF);
                table.obsoleteEntries.set(Long.parseLong(fields[2]));
                tables.add(table);
            }
            runs.add(Run.of(tables));
        }
        return runs;
    }
}
