package io.ringkv.app.hook;

import io.ringkv.app.kubernetes.Kubernetes;
import io.ringkv.app.kubernetes.PodAccount;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import picocli.CommandLine.Parameters;

/** Base class of the jobs that call Kubernetes with the service account of their pod. */
abstract class KubernetesHook extends RingKvTask {
    @Parameters(index = "0", paramLabel = "NAME", description = "The StatefulSet of the nodes.")
    private String name = "";

    @Override
    protected final int run(Console console) throws InterruptedException {
        requireName(name);
        try {
            console.say(run(new PodAccount(context().environment()), name));
            return 0;
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence(String.valueOf(e.getMessage()))
                    .advice("Remove that cause, and repeat the installation, upgrade or rollback")
                    .build();
        }
    }

    /**
     * Does the work, and returns a sentence for the log.
     *
     * @throws IOException if Kubernetes refuses a call, or does not answer it
     */
    abstract String run(Kubernetes kubernetes, String name) throws IOException, InterruptedException;

    static void requireName(String name) {
        refuseIf(!name.matches("[a-z0-9][-a-z0-9.]*"), "'" + name + "' is not the name of a StatefulSet");
    }

    /** Adds annotations, which are given in JSON, to an object that an older chart may have created without them. */
    static Kubernetes.Reply annotate(Kubernetes kubernetes, String resource, String annotations)
            throws IOException, InterruptedException {
        return kubernetes.merge("api/v1", resource, "{\"metadata\": {\"annotations\": " + annotations + "}}");
    }
}
