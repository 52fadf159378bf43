package io.ringkv.cli.admin;

import io.ringkv.cli.command.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ClusterStatus;
import java.time.Duration;
import picocli.CommandLine.Option;

/**
 * Base class of long-running changes. The manager accepts the change at once and executes it in the background; with
 * {@code --wait} the command waits for it to finish.
 */
abstract class LongChangeCommand extends PlannedChangeCommand {

    @Option(
            names = "--wait",
            description = "Wait until the change is complete, up to --timeout (default 10m). The change continues"
                    + " if this command is interrupted.")
    private boolean wait;

    @Override
    protected Duration defaultTimeout() {
        return wait ? ChangeWaiter.DEFAULT_TIMEOUT : DEFAULT_TIMEOUT;
    }

    @Override
    final Duration acceptanceTimeout() {
        return wait ? ChangeWaiter.acceptanceTimeout(timeout()) : timeout();
    }

    @Override
    int execute(RingKvClient client, Console console) throws Exception {
        ChangeReply reply = change(client);
        if (!wait) {
            print(reply, describe(reply), console);
            return 0;
        }
        // The notices describe the cluster before the change.
        printNotices(reply, console);
        new ChangeWaiter(client, console, context().errTerminal(), timeout())
                .await(status -> progress(status, reply), "To stop it: " + howToStop() + ".");
        printResult(reply, describeComplete(reply), console);
        return 0;
    }

    /** Describes the result after {@code --wait}. */
    String describeComplete(ChangeReply reply) {
        return describe(reply);
    }

    /**
     * Derives the progress of the change from a status. Throws if the change was aborted.
     *
     * @param accepted the manager's reply when it accepted the change
     */
    abstract ChangeWaiter.Progress progress(ClusterStatus status, ChangeReply accepted);

    /** Tells the user how to stop the change, for the message after a timeout. */
    abstract String howToStop();
}
