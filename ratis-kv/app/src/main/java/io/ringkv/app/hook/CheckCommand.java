package io.ringkv.app.hook;

import io.ringkv.app.kubernetes.Kubernetes;
import io.ringkv.app.kubernetes.KubernetesObject;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv hook check}. */
@Command(
        name = "check",
        description = "Refuse a revision of the chart that would break the running cluster.",
        footer = {"", "Example:", "  ringkv hook check kv --replicas 3 --volumes data --tls-secret kv-member"})
final class CheckCommand extends KubernetesHook {
    @Option(names = "--replicas", required = true, paramLabel = "N", description = "The most nodes that may run.")
    private int replicas;

    @Option(names = "--volumes", required = true, paramLabel = "NAME", description = "The revision's storage.name.")
    private String volumes = "";

    @Option(
            names = "--tls-secret",
            paramLabel = "SECRET",
            description = "The secret that the nodes must have in their volume tls; empty for no TLS. Default: any.")
    private @Nullable String tlsSecret;

    @Option(names = "--restores", description = "The revision restores a backup, so that restore must not have ended.")
    private boolean restores;

    @Option(
            names = "--former-name",
            paramLabel = "NAME",
            description = "Refuse the revision if the nodes run under this name instead.")
    private @Nullable String formerName;

    @Option(
            names = "--keep",
            paramLabel = "JSON",
            description = "Add these annotations to the claim NAME-backup, if it exists.")
    private @Nullable String keep;

    @Option(names = "--claim", paramLabel = "JSON", description = "After the checks, apply this as NAME-backup.")
    private @Nullable String claim;

    @Override
    String run(Kubernetes kubernetes, String name) throws IOException, InterruptedException {
        String backup = "persistentvolumeclaims/" + name + "-backup";
        if (keep != null) {
            Kubernetes.Reply reply = annotate(kubernetes, backup, keep);
            if (!reply.isNotFound()) {
                reply.requireSuccess("protect the volume " + name + "-backup from pruning");
            }
        }
        Optional<KubernetesObject> nodes = nodes(kubernetes, name);
        if (nodes.isPresent()) {
            compareWith(nodes.get());
        } else if (formerName != null && nodes(kubernetes, formerName).isPresent()) {
            throw refusal("The nodes would get new names and empty volumes. Set fullnameOverride=" + formerName);
        }
        if (claim != null) {
            // A merge leaves the fields with the tool that has created the claim.
            Kubernetes.Reply reply = kubernetes.merge("api/v1", backup, claim);
            if (reply.isNotFound()) {
                reply = kubernetes.apply("api/v1", backup, "ringkv-check", claim);
            }
            reply.requireSuccess("apply backup.storage to the volume " + name + "-backup");
        }
        return "This revision fits the cluster.";
    }

    /** A StatefulSet with another service belongs to a parent chart. */
    private static Optional<KubernetesObject> nodes(Kubernetes kubernetes, String name)
            throws IOException, InterruptedException {
        requireName(name);
        Kubernetes.Reply reply = kubernetes.get("apis/apps/v1", "statefulsets/" + name);
        return reply.isNotFound()
                ? Optional.empty()
                : Optional.of(reply.object("the StatefulSet " + name))
                        .filter(set -> set.is(name + "-nodes", "spec", "serviceName"));
    }

    private void compareWith(KubernetesObject nodes) throws IOException {
        int present = nodes.number("spec", "replicas");
        if (present > replicas) {
            throw refusal(present + " nodes run, but this revision provides for " + replicas
                    + ". Raise replicas, or name the others in decommission");
        }
        KubernetesObject tls = nodes.element("name", "tls", "spec", "template", "spec", "volumes");
        if (tlsSecret != null && !tlsSecret.equals(tls.has() ? tls.text("secret", "secretName") : "")) {
            throw refusal("This revision would change tls.enabled or tls.keySecret, and the new pods could not reach"
                    + " the old ones");
        }
        // Kubernetes refuses this change, but a forced sync deletes the StatefulSet first.
        String mounted = nodes.first("spec", "volumeClaimTemplates").text("metadata", "name");
        if (!mounted.equals(volumes)) {
            throw refusal("This revision would give the nodes other volumes. Set storage.name=" + mounted);
        }
        if (restores && !nodes.is("true", "metadata", "annotations", "ringkv.io/restoring")) {
            throw refusal(
                    "This revision would stop the backup, and start a restore that has ended. Choose a later one");
        }
    }

    private static RingKvException refusal(String reason) {
        return RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                .sentence(reason)
                .advice("Nothing was changed; see docs/operate/kubernetes.md#upgrade")
                .build();
    }
}
