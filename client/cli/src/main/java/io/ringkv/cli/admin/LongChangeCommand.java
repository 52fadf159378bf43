package io.ringkv.cli.admin;

import io.ringkv.cli.Console;
import io.ringkv.cli.output.ProgressLine;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ClusterStatus;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Base class of long-running changes. The manager accepts the change at once and executes it in the background; with
 * {@code --wait} the command waits for it to finish.
 */
abstract class LongChangeCommand extends PlannedChangeCommand {

    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(10);
    /** Long enough for a manager election, yet short enough to report missing managers well before the wait ends. */
    private static final Duration ACCEPTANCE_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
    private static final long POLL_MILLIS = 200;

    @Option(
            names = "--wait",
            description = "Wait until the change is complete, up to --timeout (default 10m). The change continues"
                    + " if this command is interrupted.")
    private boolean wait;

    @Override
    protected Duration defaultTimeout() {
        return wait ? WAIT_TIMEOUT : DEFAULT_TIMEOUT;
    }

    @Override
    final Duration acceptanceTimeout() {
        return wait && timeout().compareTo(ACCEPTANCE_TIMEOUT) > 0 ? ACCEPTANCE_TIMEOUT : timeout();
    }

    @Override
    int execute(RingKvClient client, Console console) throws Exception {
        ChangeReply reply = change(client);
        if (wait) {
            await(reply, client, console);
        }
        print(reply, describe(reply), console);
        return 0;
    }

    /**
     * Derives the progress of the change from a status. Throws if the change was aborted.
     *
     * @param accepted the manager's reply when it accepted the change
     */
    abstract Progress progress(ClusterStatus status, ChangeReply accepted);

    /** Tells the user how to stop the change, for the message after a timeout. */
    abstract String howToStop();

    /**
     * The progress of a change.
     *
     * @param done completed parts
     * @param total all parts
     * @param text a human-readable description
     */
    record Progress(long done, long total, String text) {
        boolean isOver() {
            return done >= total;
        }
    }

    private void await(ChangeReply accepted, RingKvClient client, Console console) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout().toNanos();
        ProgressLine line = new ProgressLine(context().errTerminal(), console::draw);
        while (true) {
            Progress progress = poll(accepted, client, deadlineNanos - System.nanoTime());
            if (progress != null) {
                line.show(progress.done(), progress.total(), progress.text(), System.nanoTime());
            }
            if (progress != null && progress.isOver()) {
                line.end();
                return;
            }
            if (deadlineNanos - System.nanoTime() <= TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS)) {
                line.end();
                throw RingKvException.builder(ErrorCode.UNHEALTHY)
                        .sentence("The change is not complete after "
                                + timeout().toSeconds() + " s" + (progress == null ? "" : ": " + progress.text()))
                        .advice("It continues in the background; see ringkv status. To stop it: " + howToStop() + ".")
                        .build();
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    /** Returns null while the manager does not answer, for example during an election. */
    private @Nullable Progress poll(ChangeReply accepted, RingKvClient client, long leftNanos) {
        ClusterStatus status;
        try {
            Duration requestTimeout = Duration.ofNanos(
                    Math.max(Duration.ofMillis(1).toNanos(), Math.min(leftNanos, ANSWER_TIMEOUT.toNanos())));
            status = client.blocking().status(ReadOptions.defaults().withTimeout(requestTimeout));
        } catch (RingKvException e) {
            return null;
        }
        return status.getComplete() ? progress(status, accepted) : null;
    }
}
