package io.ringkv.cli.doctor;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.poll.Polling;
import io.ringkv.cli.status.MemberChannels;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.ReportedLoss;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AcknowledgeLossesRequest;
import io.ringkv.rpc.LossesGrpc;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv recover acknowledge}. */
@Command(
        name = "acknowledge",
        description = "Acknowledge the data loss that status and doctor report, so that they stop reporting it. This "
                + "restores nothing, and the logs in quarantine/ stay until you delete them.",
        footer = {"", "Examples:", "  ringkv recover acknowledge", "  ringkv recover acknowledge --shard 12"})
public final class AcknowledgeLossCommand extends ClientCommand {

    @Option(names = "--shard", paramLabel = "N", description = "Only the losses of this shard. Default: all.")
    private @Nullable Integer shard;

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(30);
    }

    @Override
    protected int run(RingKvClient client, Console console) throws InterruptedException {
        refuseIf(shard != null && shard < 1, "--shard is " + shard + "; it must be 1 or more");
        List<ReportedLoss> losses = reported(client).stream()
                .filter(reported -> shard == null || reported.loss().getShard() == shard)
                .toList();
        try (EventLoops loops = startLoops("ringkv-acknowledge");
                ChannelCache channels =
                        MemberChannels.open(loops, 1, clientOptions().build().endpoints())) {
            for (ReportedLoss loss : losses) {
                acknowledge(loss, channels);
                if (!console.json()) {
                    console.line("Acknowledged the loss in " + loss.text());
                }
            }
        }
        int remaining = awaitGone(losses, client);
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put(
                    "acknowledged", losses.stream().map(ReportedLoss::describe).toList());
            document.put("remaining", remaining);
            console.document(document);
        } else if (losses.isEmpty()) {
            console.line("No loss is reported" + (shard == null ? "." : " for shard " + shard + "."));
        } else if (remaining > 0) {
            console.say("Losses that are still reported: " + remaining + ". Run ringkv status to see them.");
        }
        return 0;
    }

    private List<ReportedLoss> reported(RingKvClient client) {
        ClusterView view =
                new ClusterView(client.blocking().status(ReadOptions.defaults().withTimeout(timeout())));
        if (!view.status().getComplete()) {
            throw new RingKvException(
                    ErrorCode.MANAGER_UNAVAILABLE, "No manager leader answers, so the reported losses are not known");
        }
        return ReportedLoss.of(view);
    }

    /** Each process keeps its own reports, so the request goes straight to it. */
    private void acknowledge(ReportedLoss loss, ChannelCache channels) throws InterruptedException {
        LossesGrpc.LossesStub stub = LossesGrpc.newStub(channels.to(HostPort.parse(loss.address())))
                .withDeadlineAfter(timeout().toMillis(), TimeUnit.MILLISECONDS);
        AcknowledgeLossesRequest request = AcknowledgeLossesRequest.newBuilder()
                .addIds(loss.loss().getId())
                .build();
        try {
            Unary.call(stub::acknowledge, request).get();
        } catch (ExecutionException e) {
            RingKvException cause = FailureStatus.toException(e.getCause() == null ? e : e.getCause());
            throw RingKvException.builder(cause.code())
                    .sentence("The loss in " + loss.place() + " was not acknowledged")
                    .reason(String.valueOf(cause.getMessage()))
                    .advice("Make sure that " + loss.process() + " is running at " + loss.address()
                            + ", and repeat the command")
                    .build();
        }
    }

    /** Waits until heartbeats have carried the change to the manager. Returns the number of losses that it reports. */
    private int awaitGone(List<ReportedLoss> acknowledged, RingKvClient client) throws InterruptedException {
        Polling polling = new Polling(timeout());
        while (true) {
            List<ReportedLoss> left = reported(client);
            if (Collections.disjoint(left, acknowledged) || !polling.pause()) {
                return left.size();
            }
        }
    }
}
