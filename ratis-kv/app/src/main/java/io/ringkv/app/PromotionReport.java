package io.ringkv.app;

import io.ringkv.cli.command.Console;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.text.ListText;
import io.ringkv.mirror.Switchover;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.rpc.KeyspaceRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints what {@code ringkv keyspace promote} has done. */
final class PromotionReport {
    private static final int NAMED_MAX = 20;

    private final Switchover.Report report;
    private final boolean sumsUp;

    /** @param sumsUp whether the text ends with the keyspaces by state */
    PromotionReport(Switchover.Report report, boolean sumsUp) {
        this.report = report;
        this.sumsUp = sumsUp;
    }

    /** Returns the exit code. */
    int print(Console console) {
        List<Outcome> outcomes = report.outcomes();
        if (console.json()) {
            console.document(
                    "keyspaces",
                    outcomes.stream().map(PromotionReport::objectOf).toList());
        } else {
            outcomes.forEach(outcome -> console.line(textOf(outcome)));
            if (sumsUp) {
                printStates(console);
            }
        }
        report.unlisted().forEach(console::warn);
        long failed = outcomes.stream().filter(Outcome::hasFailed).count();
        if (failed > 0) {
            console.warn(failed + " of " + outcomes.size() + " keyspaces have failed.");
        }
        return failed == 0 && report.unlisted().isEmpty() ? 0 : ExitCode.FAILURE.value();
    }

    private void printStates(Console console) {
        console.line("");
        for (Outcome.State state : Outcome.State.values()) {
            List<String> names = report.outcomes().stream()
                    .filter(outcome -> outcome.state() == state)
                    .map(Outcome::name)
                    .toList();
            if (!names.isEmpty()) {
                console.line(state + " (" + names.size() + "): " + ListText.firstOf(names, NAMED_MAX));
            }
        }
    }

    private static String textOf(Outcome outcome) {
        return (outcome.hasFailed() ? "Keyspace " + outcome.name() + " has failed. " : "") + outcome.text();
    }

    private static Map<String, @Nullable Object> objectOf(Outcome outcome) {
        KeyspaceRecord keyspace = outcome.keyspace();
        boolean isPromoted = outcome.state() == Outcome.State.PROMOTED || outcome.state() == Outcome.State.FORCED;
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("name", outcome.name());
        object.put("state", outcome.state().name());
        object.put("failed", outcome.hasFailed());
        object.put("promoted", isPromoted);
        object.put("forced", isPromoted && keyspace.getFormerMirror().getForced());
        object.put("revision", keyspace.getRevision());
        object.put(
                "mirroredRevision",
                keyspace.hasMirror()
                        ? keyspace.getRevision()
                        : keyspace.getFormerMirror().getLastRevision());
        object.put("message", textOf(outcome));
        return object;
    }
}
