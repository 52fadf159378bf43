package io.ringkv.cli.status;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.poll.Polling;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.JoinCheck;
import io.ringkv.cli.status.view.Readiness;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.PlanNothing;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.support.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv wait}. */
@Command(
        name = "wait",
        description = {
            "Wait until the cluster reaches a goal. Exit code 8 on timeout.",
            "ready: ringkv status reports no problem.",
            "replicated: every shard has a leader and all its replicas.",
            "balanced: no operation is in progress or planned, and the manager is not waiting for "
                    + "an unresponsive server.",
            "None of these three is reached while a server is JOINING or starting.",
            "joined: the processes at --members answer, and the manager has had contact with each "
                    + "since it started."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv wait --for replicated --timeout 60s",
            "  ringkv wait --for balanced --timeout 10m",
            "  ringkv wait --for joined --members 10.0.0.4:7400"
        })
public final class WaitCommand extends ClientCommand {

    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

    /** What can be waited for. */
    enum Goal {
        READY,
        REPLICATED,
        BALANCED,
        JOINED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--for",
            required = true,
            paramLabel = "GOAL",
            description = "The goal to wait for, up to --timeout (default 60s): ${COMPLETION-CANDIDATES}.")
    private Goal goal = Goal.READY;

    @Option(
            names = "--members",
            paramLabel = "HOST:PORT,...",
            description = "With --for joined: client addresses of the servers and managers to wait for.")
    private String members = "";

    @Override
    protected Duration defaultTimeout() {
        return WAIT_TIMEOUT;
    }

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        refuseIf(
                members.isBlank() == (goal == Goal.JOINED),
                "--members is required with --for joined, and not allowed with any other goal");
        return switch (goal) {
            case READY -> await(client, console, (view, requestTimeout) -> first(Readiness.problems(view)));
            case REPLICATED -> await(client, console, (view, requestTimeout) -> replicated(view));
            case BALANCED -> await(client, console, (view, requestTimeout) -> balanced(client, view, requestTimeout));
            case JOINED -> {
                try (ProcessProbe probe = new ProcessProbe(HostPort.parseList(members), startLoops("ringkv-probe"))) {
                    yield await(console, requestTimeout -> missing(client, probe, requestTimeout));
                }
            }
        };
    }

    /** Returns what is still missing, or null if the goal is reached. Its requests use the given timeout. */
    private interface Poll {
        @Nullable
        String missing(Duration requestTimeout) throws Exception;
    }

    /** Returns what the cluster still lacks, or null. Any request that it makes uses the given timeout. */
    private interface ClusterCondition {
        @Nullable
        String missing(ClusterView view, Duration requestTimeout) throws Exception;
    }

    private int await(RingKvClient client, Console console, ClusterCondition condition) throws Exception {
        return await(console, requestTimeout -> missing(client, condition, requestTimeout));
    }

    private int await(Console console, Poll poll) throws Exception {
        long startNanos = System.nanoTime();
        Polling polling = new Polling(timeout());
        while (true) {
            String missing = poll.missing(polling.requestTimeout());
            if (missing == null) {
                long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
                report(console, millis);
                return 0;
            }
            if (!polling.pause()) {
                throw RingKvException.builder(ErrorCode.UNHEALTHY)
                        .sentence((goal == Goal.JOINED ? "Not all members have joined" : "The cluster is not " + goal)
                                + ": " + missing)
                        .advice("See ringkv status and ringkv op list.")
                        .build();
            }
        }
    }

    /** Waiting does not help against wrong credentials. */
    private static String unlessRefused(RingKvException failure) {
        if (failure.code() == ErrorCode.UNAUTHENTICATED || failure.code() == ErrorCode.PERMISSION_DENIED) {
            throw failure;
        }
        return String.valueOf(failure.getMessage());
    }

    private void report(Console console, long millis) {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("goal", goal.toString());
            document.put("waitedMillis", millis);
            console.document(document);
        } else {
            console.say(goal == Goal.JOINED ? "All members have joined." : "The cluster is " + goal + ".");
        }
    }

    /** Returns why the goal is not reached, or null if it is. */
    private static @Nullable String missing(RingKvClient client, ClusterCondition condition, Duration requestTimeout)
            throws Exception {
        try {
            ClusterView view = view(client, requestTimeout);
            if (!view.status().getComplete() || !view.status().getPlaced()) {
                return first(Readiness.problems(view));
            }
            String joining = joining(view);
            return joining != null ? joining : condition.missing(view, requestTimeout);
        } catch (RingKvException e) {
            return unlessRefused(e);
        }
    }

    private static @Nullable String missing(RingKvClient client, ProcessProbe probe, Duration requestTimeout) {
        try {
            Map<HostPort, Optional<ProcessIdentity>> found = probe.identify(requestTimeout.toMillis());
            ClusterView view = view(client, requestTimeout);
            return found.entrySet().stream()
                    .map(member -> JoinCheck.missing(member.getKey().toString(), member.getValue(), view))
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse(null);
        } catch (RingKvException e) {
            return unlessRefused(e);
        }
    }

    private static @Nullable String first(List<String> problems) {
        return problems.isEmpty() ? null : problems.get(0);
    }

    private static ClusterView view(RingKvClient client, Duration requestTimeout) {
        return new ClusterView(client.blocking().status(ReadOptions.defaults().withTimeout(requestTimeout)));
    }

    /** The manager plans nothing for a server before its first heartbeat, so an empty plan proves nothing yet. */
    private static @Nullable String joining(ClusterView view) {
        return view.servers().stream()
                .filter(server -> server.getServer().getState() == ServerState.SERVER_STATE_JOINING)
                .map(server -> "server " + server.getServer().getLabel() + " is JOINING")
                .findFirst()
                .or(() -> ClusterHealth.of(view.status()).servers(ClusterHealth.ServerProblem.STARTING).stream()
                        .map(label -> "server " + label + " is starting")
                        .findFirst())
                .orElse(null);
    }

    private static @Nullable String replicated(ClusterView view) {
        List<ShardStatus> wanting = view.shards().stream()
                .filter(shard -> !ClusterHealth.isLed(shard)
                        || shard.getRecord().getReplicasCount() != view.status().getReplicationFactor()
                        || !view.isFullyReplicated(shard))
                .toList();
        return wanting.isEmpty()
                ? null
                : wanting.size() + " of " + view.shards().size() + " shards do not have their "
                        + view.status().getReplicationFactor() + " healthy replicas";
    }

    private static @Nullable String balanced(RingKvClient client, ClusterView view, Duration requestTimeout)
            throws Exception {
        int inProgress = view.status().getOperationsCount();
        if (inProgress > 0) {
            return inProgress + (inProgress == 1 ? " operation is" : " operations are") + " in progress";
        }
        if (!view.status().getSplitDue().isEmpty()) {
            return "a split is due: " + view.status().getSplitDue();
        }
        Question question = Question.newBuilder()
                .setPlan(PlanQuestion.newBuilder().setNothing(PlanNothing.getDefaultInstance()))
                .build();
        try {
            ClusterPlan plan =
                    client.admin().ask(question, requestTimeout).get().getPlan();
            if (plan.getStepsTotal() > 0) {
                return "the manager plans " + plan.getStepsTotal() + " more operations, first: "
                        + plan.getSteps(0).getReason();
            }
            return plan.getProvisional().isEmpty() ? null : plan.getProvisional();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RingKvException failure) {
                throw failure;
            }
            throw e;
        }
    }
}
