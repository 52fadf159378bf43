package io.ringkv.testing.recovery;

import io.ringkv.testing.recovery.Model.Deletion;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SplittableRandom;

/**
 * What the steps of one seed share: the site, the model, the choices, and the record of steps and broken guarantees.
 * Used by one thread.
 */
final class Run {
    /** From then on, an archive may know of a fence that is later than a point. */
    boolean hasPromoted;

    /** From then on, an archive may show that a promoted standby has become a mirror again, which counts as a fence. */
    boolean hasGoneBack;

    static final List<String> PREFIXES = List.of("app/user/", "app/cart/", "app/{jobs}/");

    /** Ends a run, because the model no longer describes the store. */
    static final class Diverged extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    final Site site;
    final Path directory;
    final SplittableRandom random;
    final Report report;
    Model model = new Model(Contents.empty());

    /** The minutes of wall time that were skipped. */
    int minute;

    /** The last minute in which history may have been dropped early. */
    int historyRiskMinute = Integer.MIN_VALUE;

    boolean hasReturnedToCopy;

    /** Also those that a return to a cold copy has discarded. */
    final List<Deletion> deletions = new ArrayList<>();

    Run(Site site, Path directory, SplittableRandom random, Report report) {
        this.site = site;
        this.directory = directory;
        this.random = random;
        this.report = report;
    }

    boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    <T> T any(Collection<T> choices) {
        return List.copyOf(choices).get(random.nextInt(choices.size()));
    }

    /** One of the prefixes, or now and then all of them. */
    String anyPrefix() {
        return chance(30) ? "app/" : any(PREFIXES);
    }

    void step(String text) {
        report.step("minute " + minute + ": " + text.replace(directory + "/", ""));
    }

    Outcome command(String... words) {
        return command(List.of(words), () -> {});
    }

    Outcome command(List<String> words, Runnable beforeWrite) {
        step("ringkv " + String.join(" ", words));
        Outcome outcome = site.command(words, beforeWrite);
        report.step("    " + outcome);
        return outcome;
    }

    void riskHistory() {
        historyRiskMinute = minute;
        deletions.forEach(deletion -> deletion.isAtRisk = true);
    }

    /** Notes a broken guarantee, after which the run can go on. */
    boolean check(boolean holds, Guarantee guarantee, String otherwise) {
        if (!holds) {
            report.broken(guarantee, otherwise);
        }
        return holds;
    }

    /** Ends the run unless the guarantee holds. */
    void require(boolean holds, Guarantee guarantee, String otherwise) {
        if (!check(holds, guarantee, otherwise)) {
            throw new Diverged();
        }
    }

    void requireSuccess(Outcome outcome) {
        require(outcome.exitCode() == 0, Guarantee.NO_FAILURE_WITHOUT_CAUSE, outcome.toString());
    }

    void requireEqual(Contents expected, Contents found, Guarantee guarantee) {
        String difference = expected.differenceTo(found);
        require(difference.isEmpty(), guarantee, difference);
    }

    Contents read() {
        return Contents.of(site.client());
    }

    /** Waits, because keys are deleted shortly after their TTL or lease has ended. */
    void awaitModel() {
        try {
            Site.await("the model's state", () -> model.contents.equals(read()));
        } catch (IllegalStateException late) {
            requireEqual(model.contents, read(), Guarantee.STORE_EQUALS_MODEL);
        }
    }
}
