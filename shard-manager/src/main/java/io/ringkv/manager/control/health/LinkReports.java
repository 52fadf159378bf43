package io.ringkv.manager.control.health;

import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.PeerReport;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the probes in the heartbeats of one instant say about the links between servers. Pure. */
final class LinkReports {

    /** By the server that probes, then by its target. */
    private final Map<ServerId, Map<ServerId, PeerReport>> reports = new TreeMap<>();

    /** @param heartbeats those of responsive servers; the others are out of date */
    LinkReports(Map<ServerId, HeartbeatRequest> heartbeats) {
        heartbeats.forEach((server, heartbeat) -> {
            Map<ServerId, PeerReport> targets = new TreeMap<>();
            heartbeat.getPeersList().stream()
                    .filter(peer -> peer.getServerId() != 0 && peer.hasSilentMillis())
                    .forEach(peer -> targets.put(new ServerId(peer.getServerId()), peer));
            reports.put(server, targets);
        });
    }

    /** Whether the link fails although a third server reaches both ends, so that neither end is down or isolated. */
    boolean isBroken(ServerId one, ServerId other) {
        return between(one, other).anyMatch(PeerReport::getFailing)
                && reports.values().stream().anyMatch(third -> answers(third.get(one)) && answers(third.get(other)));
    }

    private static boolean answers(@Nullable PeerReport report) {
        return report != null && report.hasRoundTripMicros() && !report.getFailing();
    }

    /** The round trip in which a voter reaches a majority of the voters; empty if a link was not measured. */
    OptionalLong majorityMicros(ServerId voter, List<ServerId> voters) {
        // A busy server measures its own delay too, so the lower figure of the two ends counts.
        long[] roundTrips = voters.stream()
                .filter(other -> !other.equals(voter))
                .flatMapToLong(other -> between(voter, other)
                        .filter(PeerReport::hasRoundTripMicros)
                        .mapToLong(PeerReport::getRoundTripMicros)
                        .min()
                        .stream())
                .sorted()
                .toArray();
        return roundTrips.length == 0 || roundTrips.length < voters.size() - 1
                ? OptionalLong.empty()
                : OptionalLong.of(roundTrips[voters.size() / 2 - 1]);
    }

    private Stream<PeerReport> between(ServerId one, ServerId other) {
        return Stream.concat(
                Stream.ofNullable(reports.getOrDefault(one, Map.of()).get(other)),
                Stream.ofNullable(reports.getOrDefault(other, Map.of()).get(one)));
    }
}
