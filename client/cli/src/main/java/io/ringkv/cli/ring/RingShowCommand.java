package io.ringkv.cli.ring;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.OutputFormat;
import io.ringkv.cli.status.InspectCommand;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.Readiness;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Implements {@code ringkv ring show}. */
@Command(
        name = "show",
        description = {
            "Draw the ring, with the leader of each range and the number of replicas on each server.",
            "With -o svg, produces an image: arcs are coloured by leader, and each server has a "
                    + "ring that shows its replicas."
        },
        footer = {"", "Examples:", "  ringkv ring show", "  ringkv ring show -o svg > ring.svg"})
public final class RingShowCommand extends InspectCommand {

    private static final String TRANSFER = "TRANSFER_LEADER";

    @Override
    protected boolean canDraw() {
        return true;
    }

    @Override
    protected int inspect(ClusterView view, Console console) {
        RingPicture picture = picture(view);
        if (console.format() == OutputFormat.SVG) {
            console.bytes(RingSvg.draw(picture).getBytes(StandardCharsets.UTF_8));
        } else if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("ringEpoch", view.status().getRingEpoch());
            document.put(
                    "servers",
                    view.servers().stream()
                            .map(server -> describe(view, server))
                            .toList());
            document.put(
                    "shards",
                    view.shards().stream().map(shard -> describe(view, shard)).toList());
            console.document(document);
        } else {
            RingText.draw(picture, console.colored()).forEach(console::line);
        }
        return 0;
    }

    static RingPicture picture(ClusterView view) {
        Map<Long, Integer> places = new HashMap<>();
        List<RingPicture.Server> servers = new ArrayList<>();
        for (ServerStatus server : view.servers()) {
            places.put(server.getServer().getServerId(), servers.size());
            servers.add(server(view, server));
        }
        List<RingPicture.Arc> arcs = view.shards().stream()
                .map(shard -> arc(view, shard, places))
                .sorted(Comparator.comparing(arc -> arc.range().endInclusive()))
                .toList();
        boolean isHealthy = Readiness.problems(view).isEmpty();
        List<String> title = List.of(
                "ring epoch " + view.status().getRingEpoch(),
                arcs.size() + " shards, " + view.status().getReplicationFactor() + " replicas each",
                isHealthy ? "healthy" : view.status().getComplete() ? "not healthy" : "leaders unknown");
        List<RingPicture.Move> moves = view.status().getOperationsList().stream()
                .filter(operation ->
                        operation.getTarget() != 0 && !operation.getKind().equals(TRANSFER))
                .map(operation -> new RingPicture.Move(
                        operation.getShard(),
                        places.getOrDefault(operation.getSource(), -1),
                        places.getOrDefault(operation.getTarget(), -1)))
                .toList();
        return new RingPicture(title, servers, arcs, moves, isHealthy);
    }

    private static RingPicture.Server server(ClusterView view, ServerStatus server) {
        String zone = server.getServer().getZone();
        String state = ClusterView.state(server.getServer().getState());
        return new RingPicture.Server(
                server.getServer().getLabel(),
                zone.isEmpty() ? state : state + ", zone " + zone,
                view.isInService(server.getServer().getServerId()),
                view.placedReplicas(server),
                view.leaders(server),
                view.status().getComplete() ? server.getDataBytes() : -1);
    }

    private static RingPicture.Arc arc(ClusterView view, ShardStatus shard, Map<Long, Integer> places) {
        Map<Long, ReplicaStatus> reports = new HashMap<>();
        shard.getReplicasList().forEach(replica -> reports.put(replica.getServerId(), replica));
        List<RingPicture.Copy> copies = shard.getRecord().getReplicasList().stream()
                .filter(replica -> places.containsKey(replica.getServerId()))
                .map(replica -> new RingPicture.Copy(
                        places.getOrDefault(replica.getServerId(), -1),
                        view.isInService(replica.getServerId()) && isWell(reports.get(replica.getServerId()))))
                .toList();
        return new RingPicture.Arc(
                shard.getRecord().getShard(),
                ClusterView.range(shard),
                places.getOrDefault(shard.getLeader(), -1),
                copies,
                shard.getKeys(),
                view.status().getComplete() ? shard.getDataBytes() : -1);
    }

    /** A replica without a status entry is assumed to be healthy. */
    private static boolean isWell(@Nullable ReplicaStatus report) {
        return report == null || (report.getReported() && report.getFailure().isEmpty() && report.getCaughtUp());
    }
}
