package io.ringkv.app;

import io.ringkv.cli.command.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.etcd.mirror.MirrorSource;
import io.ringkv.etcd.mirror.Promotion;
import io.ringkv.etcd.mirror.SourceCluster;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv keyspace promote}. */
@Command(
        name = "promote",
        description = {
            "End a mirror: fence its source, apply the last revisions, compare the two, and open the keyspace for writes.",
            "It finds the source at the mirror's recorded address. After a failure, it says which side takes writes."
        },
        footer = {"", "Examples:", "  ringkv keyspace promote default", "  ringkv keyspace promote --all --force"})
final class KeyspacePromoteCommand extends MirroringCommand {
    @Option(
            names = "--force",
            description = "The source is lost. Open the keyspace without it, at a higher, compacted revision.")
    private boolean isForced;

    @Option(names = "--abort", description = "Give up an interrupted promotion, and lift its fence from the source.")
    private boolean aborts;

    private final AtomicBoolean hasAnnouncedFence = new AtomicBoolean();

    /** What has become of one keyspace. */
    private record Outcome(KeyspaceRecord keyspace, String text, boolean hasFailed) {}

    @Override
    int execute(RingKvClient client, Console console) {
        refuseIf(isForced && aborts, "Give either --force or --abort");
        List<KeyspaceRecord> mirrors = isAll()
                ? KeyspaceCopy.list(Shards.of(client), timeout()).stream()
                        .filter(each -> !sourceOf(each).getName().isEmpty())
                        .filter(each -> each.hasMirror() || !aborts)
                        .toList()
                : List.of(promotion(client, name(), console).find());
        refuseIf(mirrors.isEmpty(), "This cluster has no mirror of another cluster's keyspace");
        KeyspaceRecord first =
                mirrors.stream().filter(KeyspaceRecord::hasMirror).findFirst().orElse(mirrors.get(0));
        KeyspaceMirror.Source source = sourceOf(first);
        List<Outcome> outcomes;
        if (isForced || (!first.hasMirror() && !isAll())) {
            outcomes = Waits.inParallel(
                    mirrors,
                    each -> outcomeOf(each, () -> {
                        Promotion promotion = promotion(client, each.getName(), console);
                        if (aborts) {
                            throw promotion.promoted();
                        }
                        return opened(each, isForced ? promotion.forced() : each);
                    }));
        } else if (namesEtcd() || (source.getName().isEmpty() && !namesCluster())) {
            outcomes = withEtcd(source.getAddress(), etcd -> promote(client, mirrors, each -> etcd, console));
        } else {
            outcomes = withCluster(source.getAddress(), cluster -> {
                List<Outcome> omitted = isAll() && !aborts ? withoutMirror(cluster, mirrors) : List.of();
                return Stream.concat(
                                promote(
                                        client,
                                        mirrors,
                                        each -> cluster.keyspace(originalOf(each), each.getName()),
                                        console)
                                        .stream(),
                                omitted.stream())
                        .toList();
            });
        }
        return report(outcomes, console);
    }

    private static KeyspaceMirror.Source sourceOf(KeyspaceRecord keyspace) {
        return (keyspace.hasMirror() ? keyspace.getMirror() : keyspace.getFormerMirror()).getSource();
    }

    private static String originalOf(KeyspaceRecord keyspace) {
        return sourceOf(keyspace).getName().isEmpty()
                ? keyspace.getName()
                : sourceOf(keyspace).getName();
    }

    /** The clients of the whole cluster are about to move, so a keyspace that stays behind is a failure. */
    private static List<Outcome> withoutMirror(SourceCluster cluster, List<KeyspaceRecord> mirrors) {
        Set<String> followed = mirrors.stream()
                .filter(KeyspaceRecord::hasMirror)
                .map(KeyspacePromoteCommand::originalOf)
                .collect(Collectors.toSet());
        return cluster.heads().values().stream()
                .map(MirrorSource.Head::keyspace)
                .filter(each ->
                        !followed.contains(each.getName()) && !each.hasMirror() && !KeyspaceMirrors.isFenced(each))
                .map(
                        each -> failed(
                                KeyspaceRecord.newBuilder()
                                        .setName(each.getName())
                                        .build(),
                                "It has no mirror here, and still takes writes in the source. Run ringkv keyspace mirror for it."))
                .toList();
    }

    private Promotion promotion(RingKvClient client, String name, Console console) {
        return new Promotion(target(client, name, Progress.NONE, console), step -> {
            if (step == Promotion.Step.FENCE && !hasAnnouncedFence.getAndSet(true)) {
                console.say(
                        "Fencing the source. If this command is killed, run it again, or add --abort to lift the fence.");
            }
        });
    }

    private List<Outcome> promote(
            RingKvClient client,
            List<KeyspaceRecord> mirrors,
            Function<KeyspaceRecord, MirrorSource> sources,
            Console console) {
        Function<KeyspaceRecord, Promotion> promotions = each -> promotion(client, each.getName(), console);
        if (aborts) {
            return Waits.inParallel(
                    mirrors,
                    each -> outcomeOf(
                            each,
                            () -> new Outcome(each, promotions.apply(each).abort(sources.apply(each)) + ".", false)));
        }
        List<Promotion.Planned> planned = mirrors.stream()
                .map(each -> promotions.apply(each).planned(sources.apply(each)))
                .toList();
        Promotion.run(planned);
        return IntStream.range(0, mirrors.size())
                .mapToObj(i -> outcomeOf(
                        mirrors.get(i),
                        () -> opened(mirrors.get(i), planned.get(i).result())))
                .toList();
    }

    private Outcome outcomeOf(KeyspaceRecord keyspace, Supplier<Outcome> action) {
        try {
            return action.get();
        } catch (RingKvException e) {
            if (!isAll()) {
                throw e;
            }
            return failed(keyspace.toBuilder().clearFormerMirror().build(), e.getMessage());
        }
    }

    private static Outcome failed(KeyspaceRecord keyspace, @Nullable String reason) {
        return new Outcome(keyspace, "Keyspace " + keyspace.getName() + " has failed. " + reason, true);
    }

    private static Outcome opened(KeyspaceRecord before, KeyspaceRecord keyspace) {
        KeyspaceMirror mirror = keyspace.getFormerMirror();
        String source = KeyspaceMirrors.describe(mirror.getSource());
        String start =
                "Keyspace " + keyspace.getName() + (before.hasMirror() ? " was" : " had already been") + " promoted";
        if (!mirror.getForced()) {
            return new Outcome(
                    keyspace,
                    start + " at revision " + mirror.getLastRevision() + ", and takes the writes. Its source, " + source
                            + ", is fenced and must stay so. Send its clients here now.",
                    false);
        }
        Instant equal = Instant.ofEpochMilli(
                        mirror.getBeatWallMillis() - mirror.getBeat().getLagMillis())
                .truncatedTo(ChronoUnit.SECONDS);
        return new Outcome(
                keyspace,
                start + " by force, and takes writes from revision " + keyspace.getCompacted()
                        + ". The mirror had reached revision "
                        + mirror.getLastRevision() + ", had last seen its source at "
                        + Math.max(mirror.getLastRevision(), mirror.getBeat().getSourceRevision())
                        + ", and has all writes up to " + equal + ". Its source, " + source
                        + ", is not fenced: keep it stopped.",
                false);
    }

    private static int report(List<Outcome> outcomes, Console console) {
        List<Map<String, @Nullable Object>> objects = new ArrayList<>();
        for (Outcome outcome : outcomes) {
            Map<String, @Nullable Object> object = new LinkedHashMap<>();
            object.put("name", outcome.keyspace.getName());
            object.put("promoted", outcome.keyspace.hasFormerMirror());
            object.put("forced", outcome.keyspace.getFormerMirror().getForced());
            object.put("revision", outcome.keyspace.getRevision());
            object.put(
                    "mirroredRevision",
                    outcome.keyspace.hasMirror()
                            ? outcome.keyspace.getRevision()
                            : outcome.keyspace.getFormerMirror().getLastRevision());
            object.put("message", outcome.text);
            objects.add(object);
            if (!console.json()) {
                console.line(outcome.text);
            }
        }
        if (console.json()) {
            console.document("keyspaces", objects);
        }
        long failed = outcomes.stream().filter(Outcome::hasFailed).count();
        if (failed > 0) {
            console.warn(failed + " of " + outcomes.size() + " keyspaces have failed. Run the command again for them.");
        }
        return failed == 0 ? 0 : ExitCode.FAILURE.value();
    }
}
