package io.ringkv.app;

import io.ringkv.cli.command.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.PromotionOptions;
import io.ringkv.mirror.Switchover;
import io.ringkv.mirror.Switchover.Report;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.mirror.plan.Verdict;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.support.restore.CertificateNotice;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
    private static final String FENCING =
            "Fencing the source. If this command is killed, run it again, or add --abort to lift the fence.";

    @Option(
            names = "--force",
            description = "The source is lost. Open the keyspace without it, at a higher, compacted revision.")
    private boolean isForced;

    @Option(names = "--abort", description = "Give up an interrupted promotion, and lift its fence from the source.")
    private boolean aborts;

    @Option(
            names = "--accept-users",
            description =
                    "With --abort: follow the users that etcd has now, although they have changed since its fence.")
    private boolean acceptsUsers;

    private final Set<String> said = ConcurrentHashMap.newKeySet();

    @Override
    int execute(RingKvClient client, Console console) {
        refuseIf(isForced && aborts, "Give either --force or --abort");
        refuseIf(acceptsUsers && !aborts, "--accept-users needs --abort");
        Report report = isAll() ? promoteAll(client, console) : promoteOne(client, console);
        int exitCode = new PromotionReport(report, isAll()).print(console);
        List<KeyspaceRecord> opened = report.outcomes().stream()
                .map(Outcome::keyspace)
                .filter(keyspace ->
                        keyspace.hasFormerMirror() && !keyspace.hasMirror() && !KeyspaceMirrors.isFenced(keyspace))
                .toList();
        CertificateNotice.of(client, opened, timeout()).ifPresent(text -> console.warn("Warning: " + text));
        return exitCode;
    }

    private Switchover switchover(RingKvClient client, Console console, Shards... clusters) {
        PromotionOptions options = new PromotionOptions(
                aborts,
                acceptsUsers,
                context().clock(),
                stage -> {
                    if (stage == PromotionOptions.Stage.FENCE && said.add(FENCING)) {
                        console.say(FENCING);
                    }
                },
                warning -> {
                    if (said.add(warning)) {
                        console.warn("Warning: " + warning);
                    }
                });
        return new Switchover(targets(client, Progress.NONE, console), options, workers(clusters));
    }

    private Report promoteOne(RingKvClient client, Console console) {
        Shards own = Shards.of(client);
        KeyspaceRecord keyspace = new KeyspaceCopy(own.keyspace(name(), timeout()), Progress.NONE).existing();
        if (!keyspace.hasMirror() && !keyspace.hasFormerMirror() && !KeyspaceMirrors.isFenced(keyspace)) {
            throw RingKvException.builder(ErrorCode.CONDITION_FAILED)
                    .sentence("The keyspace " + name() + " is not a mirror")
                    .advice("Check --endpoints, which must name the mirror's cluster")
                    .build();
        }
        KeyspaceMirror.Source source = KeyspaceMirrors.sourceOf(keyspace);
        Outcome outcome;
        if (isForced || KeyspaceMirrors.isFenced(keyspace)) {
            // It changes nothing in a keyspace that is fenced, and says so.
            outcome = isForced
                    ? switchover(client, console, own).force(name())
                    : unasked(null).forced(keyspace, List.of());
        } else if (namesEtcd() || (source.getName().isEmpty() && !namesCluster())) {
            outcome = withEtcd(source, etcd -> {
                etcd.requireOneEtcd();
                return switchover(client, console, own).one(name(), etcd);
            });
        } else {
            String original = source.getName().isEmpty() ? name() : source.getName();
            outcome = withCluster(
                    source.getAddress(),
                    cluster -> switchover(client, console, own).one(name(), cluster.keyspace(original, name())),
                    unreachable -> unasked(unreachable).withoutSource(keyspace));
        }
        if (outcome.hasFailed()) {
            throw RingKvException.builder(outcome.code())
                    .sentence(outcome.text())
                    .advice("")
                    .build();
        }
        return new Report(List.of(outcome), List.of());
    }

    private Verdict unasked(@Nullable RingKvException failure) {
        return new Verdict(name(), aborts, 0, failure, false);
    }

    private Report promoteAll(RingKvClient client, Console console) {
        Shards own = Shards.of(client);
        Switchover switchover = switchover(client, console, own);
        Report report = isForced ? switchover.forceAll(namedCluster()) : promoteAll(client, switchover);
        refuseIf(
                report.outcomes().isEmpty() && report.unlisted().isEmpty(),
                "This cluster has no mirror of another cluster's keyspace");
        return report;
    }

    /** Without an option that names the source, it asks each cluster that a mirror has recorded. */
    private Report promoteAll(RingKvClient client, Switchover local) {
        Report report = new Report(List.of(), List.of());
        List<String> addresses = namesCluster() ? List.of("") : local.sourceClusters();
        for (String address : addresses) {
            report = report.plus(withCluster(
                    address,
                    cluster -> local.with(workers(Shards.of(client), cluster.shards()))
                            .all(cluster),
                    unreachable -> {
                        if (addresses.size() == 1) {
                            throw unreachable;
                        }
                        return new Report(List.of(), List.of(String.valueOf(unreachable.getMessage())));
                    }));
        }
        return report;
    }
}
