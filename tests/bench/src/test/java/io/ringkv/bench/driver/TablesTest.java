package io.ringkv.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ringkv.bench.Step;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TablesTest {
    static Table table(String commandLine) {
        Options options = Options.parse(List.of(commandLine.split(" ", -1)));
        return Tables.named(options.words().get(0), options);
    }

    @Test
    void everyRowOfEveryTableIsMeasuredOnItsFirstStore() {
        for (String name : Stream.concat(Tables.PUBLISHED.stream(), Tables.UNPUBLISHED.stream())
                .toList()) {
            Table table = table(name);
            Table.Column first = table.columns().get(0);

            assertThat(table.steps(first.store()))
                    .containsAll(table.rows().stream().map(first::step).toList())
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void everySecondRoundRunsBackwards() {
        Table table = table("peak --stores etcd,ringkv --baseline v4");

        assertThat(table.turns(1)).map(Store::name).containsExactly("ringkv", "baseline", "etcd");
        assertThat(table.turns(2)).map(Store::name).containsExactly("etcd", "baseline", "ringkv");
        assertThat(table.turns(3)).isEqualTo(table.turns(1));
    }

    @Test
    void aStoreSkipsTheStepsThatItLacks() {
        Table table = table("memory --stores rheakv");

        assertThat(table.steps(table.stores().get(0)))
                .containsExactly(Step.parse("get:256"), Step.parse("put:256"), Step.parse("disk"));
    }

    @Test
    void flagsOverrideTheTablesDefaultsAndThoseTheCommonOnes() {
        Options options = table("memory --keys 500").options();

        assertThat(options.flags())
                .containsAllEntriesOf(Map.of("--keys", "500", "--values", "random", "--base-port", "30000"));
    }

    @ParameterizedTest
    @CsvSource({
        "nodes, there is no table 'nodes'",
        "peak --quick, unknown option --quick",
        "peak --rounds 0, --rounds needs a whole number",
        "peak --window, --window needs",
        "tls --stores etcd, which has ringkv",
        "peak --steps put:1, only for the table compare",
        "compare --steps put:0, not a step",
        "compare --steps wipe, only loads",
        "clients --baseline v4, without a plot",
        "peak --stores etcd --baseline v4, first store is RingKV"
    })
    void namesTheWrongArgument(String commandLine, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> table(commandLine))
                .withMessageContaining(message);
    }
}
