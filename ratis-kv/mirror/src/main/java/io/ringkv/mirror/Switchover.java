package io.ringkv.mirror;

import static io.ringkv.rpc.support.KeyspaceMirrors.sourceOf;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.mirror.cluster.KeyspaceListing;
import io.ringkv.mirror.cluster.KeyspaceListing.Part;
import io.ringkv.mirror.cluster.KeyspaceListing.Result;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.mirror.plan.PromotionPlan;
import io.ringkv.mirror.plan.Verdict;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.ClockRevisions;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Promotes one mirror, or all of a cluster, and then reads both sides for the outcome of each keyspace. The methods
 * block.
 */
public final class Switchover {
    /** So often, a command takes the mirrors that have appeared while it ran. */
    private static final int ROUNDS_MAX = 3;

    /** While writers or lock holders wait, a shard counts as lost if it does not answer within this time. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /**
     * The clients move when the command has ended, so a lease gets this time in addition, and more for each further
     * keyspace.
     */
    private static final int GRACE_MILLIS = 5_000;

    private static final int GRACE_MILLIS_PER_KEYSPACE = 5;

    /**
     * What a command reports.
     *
     * @param unlisted a sentence for each shard whose keyspaces are not among the outcomes
     */
    public record Report(List<Outcome> outcomes, List<String> unlisted) {
        public Report plus(Report other) {
            return new Report(
                    Stream.concat(outcomes.stream(), other.outcomes.stream()).toList(),
                    Stream.concat(unlisted.stream(), other.unlisted.stream()).toList());
        }
    }

    private final TargetCluster targets;
    private final KeyspaceListing listing;
    private final PromotionOptions options;
    private final Workers workers;
    private boolean isInterrupted;

    public Switchover(TargetCluster targets, PromotionOptions options, Workers workers) {
        this(targets, targets.listing(), options, workers);
    }

    private Switchover(TargetCluster targets, KeyspaceListing listing, PromotionOptions options, Workers workers) {
        this.targets = targets;
        this.listing = listing;
        this.options = options;
        this.workers = workers;
    }

    /** The same with other threads. It does not wait again for a shard that has failed. */
    public Switchover with(Workers others) {
        return new Switchover(targets, listing, options, others);
    }

    public Outcome one(String name, MirrorSource source) {
        MirrorTarget target = targets.keyspace(name);
        Promotion promotion = new Promotion(source, target, options, graceFor(1));
        run(List.of(promotion), Set::of);
        Verdict verdict = promotion.verdict();
        KeyspaceRecord keyspace;
        try {
            keyspace = target.describe();
        } catch (RingKvException e) {
            return verdict.orFailed(e).withoutTarget();
        }
        try {
            return verdict.of(target.sidesOf(keyspace, source.observe()));
        } catch (RingKvException e) {
            return verdict.orFailed(e).withoutSource(keyspace);
        }
    }

    /** Takes the mirrors of a cluster, and accounts for every keyspace of that cluster too. */
    public Report all(SourceCluster cluster) {
        KeyspaceListing sources = cluster.listing();
        Map<String, Promotion> promotions = new HashMap<>();
        Map<String, String> originals = new HashMap<>();
        for (int round = 0; ; round++) {
            // The holders of leases cannot renew them until the command has ended and they are sent here.
            boolean hurries = promotions.values().stream().anyMatch(each -> each.hasOpened() && each.hasLeases());
            Duration patience = PATIENCE.plusMillis(promotions.size());
            Result here = hurries ? listing.list(patience) : listing.list();
            Result there = hurries ? sources.list(patience) : sources.list();
            List<KeyspaceRecord> mirrors = here.keyspaces()
                    .filter(each -> cluster.isSourceOf(each) && (each.hasMirror() || lacksSeal(each, cluster, there)))
                    .filter(each -> !promotions.containsKey(each.getName()))
                    .filter(each -> options.aborts() || each.getState() == KeyspaceRecord.State.OPEN)
                    .filter(each -> partOf(there, sourceOf(each).getName()).failure() == null)
                    .toList();
            if (mirrors.isEmpty() || round == ROUNDS_MAX || isInterrupted) {
                return report(cluster, promotions, here, there);
            }
            for (KeyspaceRecord mirror : mirrors) {
                String name = mirror.getName();
                originals.put(name, sourceOf(mirror).getName());
                MirrorSource source = cluster.keyspace(sourceOf(mirror).getName(), name);
                promotions.put(name, new Promotion(source, targets.keyspace(name), options, graceFor(mirrors.size())));
            }
            run(
                    mirrors.stream()
                            .map(each -> Objects.requireNonNull(promotions.get(each.getName())))
                            .toList(),
                    () -> unanswered(sources, originals));
        }
    }

    private boolean lacksSeal(KeyspaceRecord keyspace, SourceCluster cluster, Result there) {
        String original = sourceOf(keyspace).getName();
        KeyspaceRecord source =
                partOf(there, original).keyspaces().getOrDefault(original, KeyspaceRecord.getDefaultInstance());
        return !targets.keyspace(keyspace.getName())
                .sidesOf(keyspace, cluster.headOf(original, source))
                .fencesToSeal()
                .isEmpty();
    }

    /** The mirrors that need a shard which does not answer. */
    private Set<String> unanswered(KeyspaceListing sources, Map<String, String> originals) {
        Result here = listing.list(PATIENCE);
        Result there = sources.list(PATIENCE);
        return originals.entrySet().stream()
                .filter(each -> partOf(here, each.getKey()).failure() != null
                        || partOf(there, each.getValue()).failure() != null)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    private static boolean isOfCluster(KeyspaceRecord keyspace) {
        return !sourceOf(keyspace).getName().isEmpty();
    }

    private static Part partOf(Result complete, String name) {
        return Objects.requireNonNull(complete.partOf(name));
    }

    private Report report(SourceCluster cluster, Map<String, Promotion> promotions, Result here, Result there) {
        // The name in the source, for each name here.
        SortedMap<String, String> pairs = new TreeMap<>();
        here.keyspaces()
                .filter(each -> cluster.isSourceOf(each))
                .forEach(each -> pairs.put(each.getName(), sourceOf(each).getName()));
        Set<String> paired = new HashSet<>(pairs.values());
        List<Outcome> outcomes = new ArrayList<>();
        for (KeyspaceRecord source : there.keyspaces().toList()) {
            String name = source.getName();
            if (cluster.headOf(name, source).exists()
                    && !paired.contains(name)
                    && pairs.putIfAbsent(name, name) != null) {
                // The keyspace of this name here follows one of another name.
                outcomes.add(verdictOf(name, null)
                        .of(targets.keyspace(name)
                                .sidesOf(KeyspaceRecord.getDefaultInstance(), cluster.headOf(name, source))));
            }
        }
        promotions.keySet().forEach(name -> pairs.putIfAbsent(name, name));
        // Their successors were deleted, or are elsewhere.
        here.keyspaces()
                .filter(each -> KeyspaceMirrors.isFenced(each) && !isOfCluster(each) && !options.aborts())
                .forEach(each -> pairs.putIfAbsent(each.getName(), each.getName()));
        pairs.forEach((name, original) -> outcomes.add(outcomeOf(
                verdictOf(name, promotions.get(name)),
                partOf(here, name),
                cluster,
                original,
                partOf(there, original))));
        return new Report(
                outcomes,
                Stream.concat(unlisted(here, "this cluster"), unlisted(there, "the source"))
                        .toList());
    }

    private Verdict verdictOf(String name, @Nullable Promotion promotion) {
        return promotion == null ? new Verdict(name, options.aborts(), 0, null, false) : promotion.verdict();
    }

    private Outcome outcomeOf(Verdict verdict, Part here, SourceCluster cluster, String original, Part there) {
        String name = verdict.name();
        if (here.failure() != null) {
            return verdict.orFailed(here.failure()).withoutTarget();
        }
        KeyspaceRecord keyspace = here.keyspaces().getOrDefault(name, KeyspaceRecord.getDefaultInstance());
        if (there.failure() != null) {
            return verdict.orFailed(there.failure()).withoutSource(keyspace);
        }
        KeyspaceRecord source = there.keyspaces().getOrDefault(original, KeyspaceRecord.getDefaultInstance());
        boolean isCopying = keyspace.hasMirror() && keyspace.getState() != KeyspaceRecord.State.OPEN;
        return (isCopying && !options.aborts() ? verdict.orFailed(PromotionPlan.stillCopied(keyspace)) : verdict)
                .of(targets.keyspace(name).sidesOf(keyspace, cluster.headOf(original, source)));
    }

    private static Stream<String> unlisted(Result listing, String cluster) {
        return listing.failures().stream()
                .map(failure ->
                        "The keyspaces of a shard of " + cluster + " could not be listed. " + failure.getMessage());
    }

    /** Opens a mirror without its source. */
    public Outcome force(String name) {
        List<DeletedKeyspace> deletions = deletedOriginals(name).get(name);
        return forced(name, 1, deletions, true).run();
    }

    private ForcedPromotion forced(String name, int keyspaces, List<DeletedKeyspace> deletions, boolean isNamed) {
        long leastRevision = ClockRevisions.ofFailover(options.wallClock().instant());
        return new ForcedPromotion(targets.keyspace(name), leastRevision, graceFor(keyspaces), deletions, isNamed);
    }

    /** A failover must not fail because no manager answers. */
    private ListMultimap<String, DeletedKeyspace> deletedOriginals(String name) {
        try {
            return Multimaps.index(targets.deletedOriginals(name), DeletedKeyspace::getName);
        } catch (RingKvException e) {
            options.warnings()
                    .accept("The deletions could not be read, so a mirror opens even if its source was deleted. "
                            + e.getMessage());
            return ImmutableListMultimap.of();
        }
    }

    /**
     * Opens all mirrors of another cluster but those whose source was deleted, and accounts for the keyspaces that a
     * promotion has opened or fenced before.
     *
     * @param address of the lost cluster, if the mirrors follow several; empty to take all
     */
    public Report forceAll(String address) {
        Predicate<KeyspaceRecord> isChosen = mirrorsOf(address);
        ListMultimap<String, DeletedKeyspace> deletions = deletedOriginals("");
        SortedMap<String, Outcome> outcomes = new TreeMap<>();
        try {
            for (int round = 0; ; round++) {
                Result here = listing.list();
                List<String> names = here.keyspaces()
                        .filter(each -> isOfCluster(each) ? isChosen.test(each) : KeyspaceMirrors.isFenced(each))
                        .map(KeyspaceRecord::getName)
                        .filter(name -> !outcomes.containsKey(name))
                        .toList();
                if (names.isEmpty() || round == ROUNDS_MAX) {
                    return new Report(
                            List.copyOf(outcomes.values()),
                            unlisted(here, "this cluster").toList());
                }
                names.stream()
                        .map(name -> {
                            ForcedPromotion promotion = forced(name, names.size(), deletions.get(name), false);
                            return CompletableFuture.supplyAsync(promotion::run, workers.quick(name));
                        })
                        .toList()
                        .stream()
                        .map(Waits::result)
                        .forEach(outcome -> outcomes.put(outcome.name(), outcome));
            }
        } finally {
            workers.stop();
        }
    }

    /** A lost cluster cannot tell its id, so the mirrors that have recorded one of its addresses do. */
    private Predicate<KeyspaceRecord> mirrorsOf(String address) {
        if (address.isEmpty()) {
            return keyspace -> true;
        }
        List<KeyspaceRecord> all = listSourced();
        Set<Long> named = all.stream()
                .filter(each -> SourceCluster.haveMemberInCommon(sourceOf(each).getAddress(), address))
                .map(Switchover::clusterOf)
                .collect(Collectors.toSet());
        if (named.isEmpty() && !all.isEmpty()) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("No mirror follows a cluster at " + address + ", so nothing was changed")
                    .advice("Name an address that ringkv keyspace show reports, or none to open all mirrors")
                    .build();
        }
        return keyspace -> named.contains(clusterOf(keyspace));
    }

    private List<KeyspaceRecord> listSourced() {
        Result here = listing.list();
        List<KeyspaceRecord> all =
                here.keyspaces().filter(Switchover::isOfCluster).toList();
        if (all.isEmpty() && !here.failures().isEmpty()) {
            throw here.failures().get(0);
        }
        return all;
    }

    /** Tells apart the clusters in which the sources of mirrors are, whichever addresses they have. */
    private static long clusterOf(KeyspaceRecord keyspace) {
        KeyspaceMirror.Source source = sourceOf(keyspace);
        return source.getId() ^ KeyspaceMessages.tokenOf(source.getName()).bits();
    }

    /** The latest address of each cluster that a keyspace follows or has followed. */
    public List<String> sourceClusters() {
        Map<Long, String> addresses = new TreeMap<>();
        listSourced().stream()
                .sorted(Comparator.comparingLong(each -> each.getMirror().getBeatWallMillis()))
                .forEach(each -> addresses.put(clusterOf(each), sourceOf(each).getAddress()));
        return addresses.values().stream().distinct().toList();
    }

    private static int graceFor(int keyspaces) {
        return GRACE_MILLIS + GRACE_MILLIS_PER_KEYSPACE * (keyspaces - 1);
    }

    private void run(List<Promotion> all, Supplier<Set<String>> unanswered) {
        isInterrupted |= !new Lockstep(all, workers, unanswered).run();
    }
}
