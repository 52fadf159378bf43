package io.ringkv.testing.recovery;

import io.ringkv.client.ScanRequest;
import io.ringkv.testing.recovery.Contents.Value;
import io.ringkv.testing.recovery.Model.Deletion;
import io.ringkv.testing.recovery.Model.Tombstone;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Deletes prefixes, undoes that, and checks the results against the guide to ranges. */
final class Undos {
    private static final List<Integer> SINCE_MINUTES = List.of(5, 5, 11, 17);
    private static final Duration UNDO_TIME_MIN = Duration.ofMinutes(9);

    private final Run run;
    private final Applications applications;

    Undos(Run run, Applications applications) {
        this.run = run;
        this.applications = applications;
    }

    void deletePrefix(String prefix) {
        // A worker's delete must not be able to leave the command without keys.
        if (run.model.contents.keysUnder(prefix).size() < 2) {
            return;
        }
        Deletion deletion = new Deletion(run.deletions.size() + 1, prefix, run.minute);
        int way = run.random.nextInt(10);
        if (way == 0) {
            run.step("deletePrefix " + prefix + " in Java");
            run.site.client().blocking().deleteAll(ScanRequest.prefix(prefix).withTimeout(Site.PATIENCE));
        } else {
            Outcome outcome = run.command(
                    switch (way) {
                        case 1 -> List.of("txn", "del --prefix " + prefix);
                        case 2, 3 -> List.of("del", "--prefix", prefix, "--atomic");
                        default -> List.of("del", "--prefix", prefix);
                    },
                    run.chance(50) ? applications::finishJob : () -> {});
            run.requireSuccess(outcome);
            if (outcome.json().has("undoId")) {
                deletion.id = outcome.json().get("undoId").getAsString();
                deletion.undoTime =
                        Duration.ofMillis(outcome.json().get("undoMillis").getAsLong());
            }
            run.check(
                    run.site.disk() != Site.Disk.ROOMY || deletion.undoTime.compareTo(UNDO_TIME_MIN) >= 0,
                    Guarantee.DELETION_OFFERS_UNDO,
                    outcome.toString());
        }
        run.deletions.add(deletion);
        run.model.deleteAll(deletion);
    }

    void list() {
        Outcome outcome = run.command("undelete");
        for (Deletion deletion : run.model.deletions) {
            boolean isListed = outcome.objects("deletions").stream()
                    .anyMatch(listed -> listed.get("id").getAsString().equals(deletion.id)
                            && listed.get("keys").getAsInt() == deletion.keys);
            run.check(
                    isListed || !deletion.mustBeUndoable(run.minute),
                    Guarantee.DELETIONS_ARE_LISTED,
                    "no entry for " + deletion.id + " with " + deletion.keys + " keys");
        }
    }

    /** Undoes the latest deletion that has an id, or now and then an earlier one. */
    void undoById() {
        List<Deletion> offered =
                run.deletions.stream().filter(each -> each.id != null).toList();
        if (offered.isEmpty()) {
            return;
        }
        Deletion deletion = run.chance(70) ? offered.get(offered.size() - 1) : run.any(offered);
        Outcome outcome = run.command("undelete", Objects.requireNonNull(deletion.id));
        if (!run.model.deletions.contains(deletion)) {
            run.requireEqual(run.model.contents, run.read(), Guarantee.UNDO_RETURNS_NO_OTHER_KEYS);
            run.check(
                    outcome.exitCode() != 0,
                    Guarantee.PARTIAL_UNDO_IS_REPORTED,
                    "the deletion was discarded with the return to a cold copy");
            return;
        }
        Check check = new Check(outcome, !deletion.mustBeUndoable(run.minute));
        for (Map.Entry<String, Tombstone> each : new TreeMap<>(run.model.tombstones).entrySet()) {
            if (each.getValue().deletion() == deletion && !each.getValue().isDeletedAgain()) {
                check.expect(each.getKey(), each.getValue(), true);
            }
        }
        check.finish(false);
    }

    /**
     * A key that was deleted on its own, or without an offered undo, or longer ago than the offer lasted, may return
     * but need not.
     */
    void undoSince() {
        String prefix = run.anyPrefix();
        int since = run.any(SINCE_MINUTES);
        int start = run.minute - since;
        Outcome outcome = run.command("undelete", "--prefix", prefix, "--since", since + "m");
        Check check = new Check(
                outcome,
                run.historyRiskMinute > start
                        || run.model.deletions.stream()
                                .anyMatch(deletion -> deletion.minute > start && deletion.hasTimedOut(run.minute)));
        for (Map.Entry<String, Tombstone> each : new TreeMap<>(run.model.tombstones).entrySet()) {
            Tombstone tombstone = each.getValue();
            Deletion deletion = tombstone.deletion();
            if (!each.getKey().startsWith(prefix)) {
                continue;
            }
            if (tombstone.minute() < start) {
                check.requireAbsent(
                        each.getKey(), Guarantee.UNDO_COUNTS_WALL_TIME, "was deleted in minute " + tombstone.minute());
            } else {
                check.expect(
                        each.getKey(),
                        tombstone,
                        deletion != null
                                && deletion.id != null
                                && !deletion.hasTimedOut(run.minute)
                                && !tombstone.isDeletedAgain());
            }
        }
        check.finish(true);
    }

    /** Compares the result of one undo with the model, and applies it. */
    private final class Check {
        private final Outcome outcome;
        private final Contents found = run.read();
        private final List<String> missing = new ArrayList<>();
        private boolean mayFail;
        private int restored;

        Check(Outcome outcome, boolean mayHaveLostHistory) {
            this.outcome = outcome;
            this.mayFail = mayHaveLostHistory;
        }

        void requireAbsent(String key, Guarantee guarantee, String reason) {
            run.require(!found.keys().containsKey(key), guarantee, key + " has returned, but " + reason);
        }

        /** @param isOwed whether the command must bring the key back or report it */
        void expect(String key, Tombstone tombstone, boolean isOwed) {
            Value old = tombstone.value();
            Deletion deletion = tombstone.deletion();
            int ttl = old.ttlMinutes() == 0 ? 0 : old.ttlMinutes() - (run.minute - tombstone.minute());
            boolean hasLeaseEnded = old.lease() != null && !run.model.leases.containsKey(old.lease());
            if (Model.isLock(key)) {
                if (!run.check(
                        found.keys().remove(key) == null, Guarantee.UNDO_REVIVES_NO_LOCK, key + " has returned")) {
                    // Lets the run go on to other guarantees.
                    applications.delete(key);
                    restored++;
                    return;
                }
                mayFail |= deletion != null && !tombstone.isDeletedAgain();
                if (isOwed && !hasLeaseEnded) {
                    missing.add(key);
                }
            } else if (ttl < 0 || hasLeaseEnded) {
                requireAbsent(key, Guarantee.UNDO_COUNTS_WALL_TIME, "its TTL or lease has ended");
            } else if (found.keys().containsKey(key)) {
                Value value = Objects.requireNonNull(found.keys().get(key));
                run.require(
                        value.withTtl(0).equals(old.withTtl(0)),
                        Guarantee.UNDO_RETURNS_NO_OTHER_KEYS,
                        key + " is " + value + ", and was " + old);
                run.require(
                        value.ttlMinutes() == ttl,
                        Guarantee.UNDO_COUNTS_WALL_TIME,
                        key + " is " + value + ", expected " + old.withTtl(ttl));
                run.model.put(key, value);
                restored++;
            } else if (isOwed) {
                run.require(
                        !Objects.requireNonNull(deletion).mustBeUndoable(run.minute),
                        Guarantee.OFFERED_UNDO_WORKS,
                        key + " has not returned");
                mayFail = true;
                missing.add(key);
            }
        }

        void finish(boolean mayFindNothing) {
            run.requireEqual(run.model.contents, found, Guarantee.UNDO_RETURNS_NO_OTHER_KEYS);
            int exitCode = outcome.exitCode();
            if (missing.isEmpty()) {
                run.check(
                        exitCode == 0
                                || (exitCode == 1 && mayFail)
                                || (exitCode == 3 && mayFindNothing && restored == 0),
                        Guarantee.NO_FAILURE_WITHOUT_CAUSE,
                        outcome.toString());
            } else {
                run.check(
                        exitCode == 1 && outcome.count("missing") + outcome.count("locks") >= missing.size(),
                        Guarantee.PARTIAL_UNDO_IS_REPORTED,
                        missing + " have not returned");
            }
            run.check(
                    outcome.count("restored") == restored,
                    Guarantee.PARTIAL_UNDO_IS_REPORTED,
                    restored + " keys have returned");
        }
    }
}
