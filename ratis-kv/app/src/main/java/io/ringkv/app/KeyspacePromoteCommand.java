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
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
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

    /** What has become of one keyspace. */
    private record Outcome(
            KeyspaceRecord keyspace, String text, @Nullable RingKvException failure) {}

    @Override
    int execute(RingKvClient client, Console console) {
        refuseIf(isForced && aborts, "Give either --force or --abort");
        List<KeyspaceRecord> mirrors = isAll()
                ? KeyspaceCopy.list(Shards.of(client), timeout()).stream()
                        .filter(each -> !(each.hasMirror() ? each.getMirror() : each.getFormerMirror())
                                .getSource()
                                .getName()
                                .isEmpty())
                        .filter(each -> each.hasMirror() || !aborts)
                        .toList()
                : List.of(promotion(client, name(), console).find());
        refuseIf(mirrors.isEmpty(), "This cluster has no mirror of another cluster's keyspace");
        KeyspaceMirror.Source source = mirrors.stream()
                .filter(KeyspaceRecord::hasMirror)
                .map(each -> each.getMirror().getSource())
                .findFirst()
                .orElse(null);
        List<Outcome> outcomes;
        if (isForced || source == null) {
            outcomes = Waits.inParallel(mirrors, each -> promote(client, each, null, console));
        } else if (namesEtcd() || (source.getName().isEmpty() && !namesCluster())) {
            outcomes = withEtcd(source.getAddress(), etcd -> List.of(promote(client, mirrors.get(0), etcd, console)));
        } else {
            outcomes = withCluster(source.getAddress(), cluster -> {
                Function<KeyspaceRecord, Outcome> one = each -> {
                    String original = each.getMirror().getSource().getName();
                    return promote(
                            client,
                            each,
                            cluster.keyspace(original.isEmpty() ? each.getName() : original, each.getName()),
                            console);
                };
                return isAll() ? Waits.inParallel(mirrors, one) : List.of(one.apply(mirrors.get(0)));
            });
        }
        return report(outcomes, console);
    }

    private Promotion promotion(RingKvClient client, String name, Console console) {
        return new Promotion(target(client, name, Progress.NONE, console), step -> {
            if (step == Promotion.Step.FENCE && !isAll()) {
                console.say(
                        "Fencing the source. If this command is killed, run it again, or add --abort to lift the fence.");
            }
        });
    }

    private Outcome promote(
            RingKvClient client, KeyspaceRecord keyspace, @Nullable MirrorSource source, Console console) {
        Promotion promotion = promotion(client, keyspace.getName(), console);
        try {
            if (!keyspace.hasMirror() && aborts) {
                throw promotion.promoted();
            } else if (!keyspace.hasMirror()) {
                return opened(keyspace, "had already been");
            } else if (source == null) {
                return opened(promotion.forced(), "was");
            }
            return aborts
                    ? new Outcome(keyspace, promotion.abort(source) + ".", null)
                    : opened(promotion.planned(source), "was");
        } catch (RingKvException e) {
            if (!isAll()) {
                throw e;
            }
            return new Outcome(keyspace, "Keyspace " + keyspace.getName() + " has failed. " + e.getMessage(), e);
        }
    }

    private Outcome opened(KeyspaceRecord keyspace, String was) {
        KeyspaceMirror mirror = keyspace.getFormerMirror();
        String source = KeyspaceMirrors.describe(mirror.getSource());
        String start = "Keyspace " + keyspace.getName() + " " + was + " promoted";
        if (!mirror.getForced()) {
            return new Outcome(
                    keyspace,
                    start + " at revision " + mirror.getLastRevision() + ", and takes the writes. Its source, " + source
                            + ", is fenced and must stay so. Send its clients here now.",
                    null);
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
                null);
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
        long failed =
                outcomes.stream().filter(outcome -> outcome.failure != null).count();
        if (failed > 0) {
            console.warn(failed + " of " + outcomes.size() + " keyspaces have failed. Run the command again for them.");
        }
        return failed == 0 ? 0 : ExitCode.FAILURE.value();
    }
}
