package io.ringkv.testing.recovery;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.ringkv.client.LeaseId;
import io.ringkv.client.backup.Shards;
import io.ringkv.support.restore.Restore;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.recovery.Contents.Value;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Restores a prefix, a keyspace or the cluster, and checks the results against the guide to backups. */
final class Restores {
    private static final long LUA_REVISION_LIMIT = 100_000_000_000_000L;

    private final Run run;
    private final Applications applications;

    Restores(Run run, Applications applications) {
        this.run = run;
        this.applications = applications;
    }

    private void requireRefusal(Outcome outcome, Guarantee guarantee) {
        run.require(
                outcome.exitCode() != 0 && !outcome.toString().equals("exit code " + outcome.exitCode()),
                guarantee,
                "the restore was not refused with a reason");
        run.requireEqual(run.model.contents, run.read(), guarantee);
    }

    void prefix(Backups.Source source, String prefix) {
        Model point = source.state();
        List<String> words =
                source.withAt("backup", "restore", source.directory().toString(), "--prefix", prefix, "--yes");
        if (point == null) {
            requireRefusal(run.command(words, () -> {}), Guarantee.DISTANT_POINT_IS_REFUSED);
            return;
        }
        List<String> overwritten = point.contents.withoutLeasedKeys().keysUnder(prefix).stream()
                .filter(key -> !Objects.equals(textOf(point.contents, key), textOf(run.model.contents, key)))
                .toList();
        String contended = !overwritten.isEmpty() && run.chance(25) ? run.any(overwritten) : null;
        Set<String> changed = new TreeSet<>();
        Outcome outcome = run.command(words, () -> {
            if (contended != null) {
                applications.put(contended, 0, null);
                changed.add(contended);
            }
        });
        run.require(outcome.exitCode() <= 1, Guarantee.NO_FAILURE_WITHOUT_CAUSE, outcome.toString());
        comparePrefix(prefix, point, changed, outcome);
    }

    private static @Nullable String textOf(Contents contents, String key) {
        Value value = contents.keys().get(key);
        return value == null ? null : value.text();
    }

    /**
     * A key stays as it is, and is listed, if it changes meanwhile, has another lease now, was a lock, or has lost its
     * lease.
     */
    private void comparePrefix(String prefix, Model point, Set<String> changed, Outcome outcome) {
        Contents found = run.read();
        Set<String> keys = new TreeSet<>(point.contents.keysUnder(prefix));
        keys.addAll(run.model.contents.keysUnder(prefix));
        List<String> skipped = new ArrayList<>();
        for (String key : keys) {
            Value saved = point.contents.keys().get(key);
            Value before = run.model.contents.keys().get(key);
            Value after = found.keys().get(key);
            boolean isSame = Objects.equals(before, after);
            LeaseId savedLease = saved == null ? null : saved.lease();
            boolean mayStay = changed.contains(key)
                    || (before != null
                            && before.lease() != null
                            && !before.lease().equals(savedLease))
                    || (savedLease != null && (Model.isLock(key) || !run.model.leases.containsKey(savedLease)));
            boolean hasOnlyAged = before != null
                    && before.ttlMinutes() != 0
                    && before.withTtl(before.ttlMinutes() + run.model.shardMinute - point.shardMinute)
                            .equals(saved);
            if (Objects.equals(saved, after) || (hasOnlyAged && isSame)) {
                run.require(
                        isSame || after == null || !Model.isLock(key),
                        Guarantee.RESTORE_EQUALS_POINT,
                        "the lock " + key + " has returned");
            } else if (mayStay && isSame) {
                skipped.add(key);
            } else {
                boolean isTtl = saved != null && after != null && saved.text().equals(after.text());
                run.require(
                        false,
                        isTtl ? Guarantee.RESTORE_RETURNS_TTL : Guarantee.RESTORE_EQUALS_POINT,
                        key + " is " + after + ", and was " + saved + " at the point");
            }
            if (!isSame && after == null) {
                run.model.delete(key, run.minute);
            } else if (!isSame && after != null) {
                run.model.put(key, after);
            }
        }
        run.requireEqual(run.model.contents, found, Guarantee.RESTORE_EQUALS_POINT);
        if (skipped.isEmpty()) {
            run.check(outcome.exitCode() == 0, Guarantee.NO_FAILURE_WITHOUT_CAUSE, outcome.toString());
        } else {
            run.check(
                    outcome.exitCode() == 1 && skipped.stream().allMatch(outcome.toString()::contains),
                    Guarantee.PARTIAL_RESTORE_IS_REPORTED,
                    skipped + " differ from the point");
        }
    }

    /** Restores a keyspace under its own name or another one, in place of what had that name. */
    void keyspace(Backups.Source source) {
        Model point = source.state();
        String original = point == null || point.contents.keyspaces().isEmpty() || run.chance(10)
                ? run.any(Applications.KEYSPACES)
                : run.any(point.contents.keyspaces().keySet());
        String name = run.chance(70) ? original : run.any(Applications.KEYSPACES);
        SortedMap<String, String> saved =
                point == null ? null : point.contents.keyspaces().get(original);
        Map<String, String> kept = applications.deleteKeyspace(name, saved != null && run.chance(40));
        boolean withUsers = run.chance(60);
        List<String> words = new ArrayList<>(source.withAt(
                "keyspace",
                "restore",
                name,
                "--source",
                original,
                "--from",
                source.directory().toString()));
        // All keyspaces of the model have one owner.
        words.add(withUsers ? "--with-users" : "--same-owner");
        Outcome outcome = run.command(words, () -> {});
        if (saved == null) {
            requireRefusal(
                    outcome, point == null ? Guarantee.DISTANT_POINT_IS_REFUSED : Guarantee.RESTORE_EQUALS_POINT);
            return;
        }
        run.require(outcome.exitCode() <= 1, Guarantee.NO_FAILURE_WITHOUT_CAUSE, outcome.toString());
        // The keyspace's own users, roles and grants return unless it has kept some.
        boolean copiesUsers = withUsers || kept.values().stream().allMatch(Contents.OF_CLUSTER::equals);
        Predicate<Map.Entry<String, String>> isReplaced = entry -> !Contents.isAccess(entry.getKey())
                || (copiesUsers && !entry.getValue().equals(Contents.OF_CLUSTER));
        SortedMap<String, String> expected = new TreeMap<>(Maps.filterEntries(saved, isReplaced::test));
        expected.putAll(Maps.filterEntries(kept, entry -> !isReplaced.test(entry)));
        if (!name.equals(original)) {
            expected.remove(Contents.STATE);
        } else {
            // The cluster's roles get back what they had when the saved keyspace was deleted, which may differ from the
            // point.
            expected.putAll(Maps.filterValues(
                    run.read().keyspaces().getOrDefault(name, expected), Contents.OF_CLUSTER::equals));
        }
        if (name.equals(original)
                && mayGetLaterFence(name, saved)
                && outcome.toString().contains("was fenced after")) {
            expected.put(Contents.STATE, "FENCED");
        }
        run.model.contents.keyspaces().put(name, expected);
        run.requireEqual(run.model.contents, run.read(), Guarantee.RESTORE_EQUALS_POINT);
        checkMissing(outcome, original, saved, name, expected);
        long revision = Shards.of(run.site.client())
                .keyspace(name, Site.PATIENCE)
                .describe()
                .join()
                .getRevision();
        run.check(revision < LUA_REVISION_LIMIT, Guarantee.REVISION_FITS_LUA, "the revision is " + revision);
    }

    private boolean mayGetLaterFence(String name, Map<String, String> saved) {
        boolean hasSuccessor =
                (run.hasPromoted && name.equals(Tenants.SOURCE)) || (run.hasGoneBack && name.equals(Tenants.STANDBY));
        return hasSuccessor && !saved.containsKey(Contents.STATE);
    }

    /** The command names each difference between the two, whichever of them has more. */
    private void checkMissing(
            Outcome outcome, String original, Map<String, String> saved, String name, Map<String, String> restored) {
        List<String> named = new ArrayList<>();
        for (Map.Entry<String, String> entry : Sets.symmetricDifference(saved.entrySet(), restored.entrySet())) {
            if (!entry.getKey().equals(Contents.STATE)) {
                // The roles of the cluster know the keyspace only by its own name.
                if (name.equals(original) || !entry.getValue().equals(Contents.OF_CLUSTER)) {
                    named.add(entry.getKey().substring(entry.getKey().indexOf(' ') + 1) + " ");
                }
            } else if (!entry.getValue().equals(Contents.MIRROR)) {
                named.add("was fenced");
            } else if (!name.equals(Tenants.SOURCE)) {
                named.add("was a mirror");
            }
        }
        String missing = String.valueOf(outcome.json().get("missing"));
        run.check(
                outcome.exitCode() == (named.isEmpty() ? 0 : 1)
                        && named.stream().allMatch(missing::contains),
                named.isEmpty() ? Guarantee.NO_FAILURE_WITHOUT_CAUSE : Guarantee.PARTIAL_RESTORE_IS_REPORTED,
                named + " differ from the point");
    }

    /** Restores into a new node. */
    void cluster(Backups.Source source, Path directory) {
        Model point = source.state();
        Instant at = source.at();
        if (point == null) {
            return;
        }
        run.step(String.join(
                " ", source.withAt("ringkv node --restore", source.directory().toString())));
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofNodes(1)
                .withShards(1)
                .withServerSetting("restore", source.directory().toString());
        try (Site restored = new Site(
                directory, at == null ? options : options.withServerSetting("at", at.toString()), run.site.now())) {
            Site.await("the end of the restore", () -> !Restore.isPending(Shards.of(restored.client()), Site.PATIENCE));
            Contents found = Contents.of(restored.client());
            point.contents.keyspaces().forEach((name, saved) -> {
                if (mayGetLaterFence(name, saved)) {
                    found.keyspaces().getOrDefault(name, new TreeMap<>()).remove(Contents.STATE, "FENCED");
                }
            });
            run.requireEqual(point.contents.withoutLeasedKeys(), found, Guarantee.RESTORE_EQUALS_POINT);
        }
    }
}
