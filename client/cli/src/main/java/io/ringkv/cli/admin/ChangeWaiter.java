package io.ringkv.cli.admin;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.ProgressLine;
import io.ringkv.cli.poll.Polling;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ClusterStatus;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Polls the cluster's status until a change that the managers have accepted is complete, and shows its progress. */
final class ChangeWaiter {
    static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(10);

    /** Long enough for a manager election, yet short enough to report missing managers well before the wait ends. */
    private static final Duration ACCEPTANCE_TIMEOUT = Duration.ofSeconds(30);

    private final RingKvClient client;
    private final Console console;
    private final boolean isTerminal;
    private final Duration timeout;

    ChangeWaiter(RingKvClient client, Console console, boolean isTerminal, Duration timeout) {
        this.client = client;
        this.console = console;
        this.isTerminal = isTerminal;
        this.timeout = timeout;
    }

    /** The part of a command's timeout in which the managers must accept the change. */
    static Duration acceptanceTimeout(Duration timeout) {
        return timeout.compareTo(ACCEPTANCE_TIMEOUT) > 0 ? ACCEPTANCE_TIMEOUT : timeout;
    }

    /** @param advice what to do after a timeout */
    void await(Function<ClusterStatus, Progress> observer, String advice) throws InterruptedException {
        Polling polling = new Polling(timeout);
        ProgressLine line = new ProgressLine(isTerminal, console::draw);
        while (true) {
            Progress progress = poll(observer, polling);
            if (progress != null) {
                line.show(progress.done(), progress.total(), progress.text(), System.nanoTime());
            }
            if (progress != null && progress.isOver()) {
                line.end();
                return;
            }
            if (!polling.pause()) {
                line.end();
                throw RingKvException.builder(ErrorCode.UNHEALTHY)
                        .sentence("The change is not complete after " + timeout.toSeconds() + " s"
                                + (progress == null ? "" : ": " + progress.text()))
                        .advice("It continues in the background; see ringkv status. " + advice)
                        .build();
            }
        }
    }

    /** Returns null while the manager does not answer, for example during an election. */
    private @Nullable Progress poll(Function<ClusterStatus, Progress> observer, Polling polling) {
        ClusterStatus status;
        try {
            status = polling.status(client);
        } catch (RingKvException e) {
            return null;
        }
        return status.getComplete() ? observer.apply(status) : null;
    }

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
}
