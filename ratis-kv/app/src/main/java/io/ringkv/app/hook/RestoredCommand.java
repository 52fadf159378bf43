package io.ringkv.app.hook;

import io.ringkv.app.kubernetes.Kubernetes;
import io.ringkv.app.kubernetes.KubernetesObject;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.net.HttpURLConnection;
import picocli.CommandLine.Command;

/** Implements {@code ringkv hook restored}. */
@Command(
        name = "restored",
        description = "Wait for the job NAME-restore, and fail if it does.",
        footer = {"", "Example:", "  ringkv hook restored ringkv"})
final class RestoredCommand extends KubernetesHook {
    private static final long PAUSE_MILLIS = 2_000;

    @Override
    String run(Kubernetes kubernetes, String name) throws InterruptedException {
        while (!isComplete(kubernetes, name + "-restore")) {
            Thread.sleep(PAUSE_MILLIS);
        }
        return "The restore is complete.";
    }

    /** Throws if the job has failed or is gone. */
    static boolean isComplete(Kubernetes kubernetes, String job) throws InterruptedException {
        try {
            Kubernetes.Reply reply = kubernetes.get("apis/batch/v1", "jobs/" + job);
            if (reply.status() == HttpURLConnection.HTTP_FORBIDDEN) {
                throw new RingKvException(ErrorCode.PERMISSION_DENIED, "Cannot read " + job + ": " + reply.refusal());
            }
            if (reply.isNotFound() || holds(reply.object(job), "Failed")) {
                throw RingKvException.builder(ErrorCode.UNHEALTHY)
                        .sentence("The restore has failed")
                        .advice("See kubectl logs job/" + job)
                        .build();
            }
            return holds(reply.object(job), "Complete");
        } catch (IOException e) {
            // A restore may take hours, and goes on while the API server restarts. Helm's timeout ends the wait.
            return false;
        }
    }

    private static boolean holds(KubernetesObject job, String condition) {
        return job.element("type", condition, "status", "conditions").is("True", "status");
    }
}
