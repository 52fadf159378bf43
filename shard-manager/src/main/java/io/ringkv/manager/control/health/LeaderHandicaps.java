package io.ringkv.manager.control.health;

import io.ringkv.common.id.ServerId;
import io.ringkv.jvm.Warmth;
import io.ringkv.manager.operation.LeaderHandicap;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.rpc.FsyncTimes;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Vitals;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the voters that would lead badly, from the fsync times, probes and uptimes in the heartbeats and from the
 * preferred zones. Every measurement is compared with those of other servers, so load that slows all of them is no
 * handicap, and passes through a {@link FlapDamper}.
 *
 * <p>Soft state of one leader term. Confined to the control thread.
 */
public final class LeaderHandicaps {

    /** Servers probe once a second. */
    private static final long CHECK_MILLIS = 500;

    /** Working disks stay below this, also rotating ones under load. */
    private static final int SLOW_FSYNC_MILLIS = 100;

    /** Two buckets of the histogram, so that disks on either side of one bound count as equal. */
    private static final int SLOW_FSYNC_FACTOR = 4;

    /** More than the distance between the zones of a region, and than the delay of a busy server. */
    private static final long FAR_MICROS = 20_000;

    /** Between regions, a leader moves only if that saves a third of the round trip. */
    private static final double FAR_FACTOR = 1.5;

    /** @param voters for a handicap that depends on the other voters of a shard; otherwise empty */
    private record Condition(LeaderHandicap handicap, ServerId server, List<ServerId> voters) {

        static Condition slowDisk(ServerId server) {
            return new Condition(LeaderHandicap.SLOW_DISK, server, List.of());
        }
    }

    private final HeartbeatCache heartbeats;
    private final Predicate<ServerId> isHeard;
    private final FlapDamper<Condition> damper = new FlapDamper<>();
    private Map<ServerId, Integer> slowFsyncMillis = Map.of();
    private Set<ServerId> onBrokenLink = Set.of();
    private long checkedMillis;

    /** @param isHeard whether a server sends heartbeats */
    public LeaderHandicaps(HeartbeatCache heartbeats, Predicate<ServerId> isHeard) {
        this.heartbeats = heartbeats;
        this.isHeard = isHeard;
    }

    /** Advances time. */
    public void tick(ClusterState state, long nowMillis) {
        if (nowMillis - checkedMillis < CHECK_MILLIS) {
            return;
        }
        checkedMillis = nowMillis;
        Map<ServerId, HeartbeatRequest> latest = new TreeMap<>();
        for (ServerId server : heartbeats.servers()) {
            HeartbeatRequest heartbeat = heartbeats.latest(server);
            if (heartbeat != null && isHeard.test(server)) {
                latest.put(server, heartbeat);
            }
        }
        slowFsyncMillis = slowDisks(latest);
        Set<Condition> holding = new HashSet<>();
        slowFsyncMillis.keySet().forEach(server -> holding.add(Condition.slowDisk(server)));
        // Round trips are unreliable while the processes of a new cluster start and its first leaders are placed.
        if (state.shards().values().stream().allMatch(ManagedShard::settled)) {
            LinkReports links = new LinkReports(latest);
            state.shards().values().stream()
                    .map(shard -> shard.record().voters())
                    .distinct()
                    .forEach(voters -> addLinks(voters, links, holding));
        }
        damper.observe(holding, nowMillis);
        onBrokenLink = holding.stream()
                .filter(condition -> condition.handicap() == LeaderHandicap.BROKEN_LINK && damper.isActive(condition))
                .map(Condition::server)
                .collect(Collectors.toSet());
    }

    /**
     * Compares a server's better period with the others' worse one, because disks that slow down together report it at
     * different times.
     */
    private static Map<ServerId, Integer> slowDisks(Map<ServerId, HeartbeatRequest> latest) {
        Map<ServerId, FsyncTimes> times = new TreeMap<>();
        latest.forEach((server, heartbeat) -> {
            if (heartbeat.getVitals().hasFsyncTimes()) {
                times.put(server, heartbeat.getVitals().getFsyncTimes());
            }
        });
        long[] sorted = times.values().stream()
                .mapToLong(FsyncTimes::getHigherMillis)
                .sorted()
                .toArray();
        Map<ServerId, Integer> slow = new TreeMap<>();
        times.forEach((server, own) -> {
            // A slow server is last in the order, so this is the median of the others.
            long usualMillis = sorted[Math.max(0, sorted.length - 2) / 2];
            if (own.getLowerMillis() >= Math.max(SLOW_FSYNC_MILLIS, SLOW_FSYNC_FACTOR * usualMillis)) {
                slow.put(server, own.getLowerMillis());
            }
        });
        return slow;
    }

    private static void addLinks(List<ServerId> voters, LinkReports links, Set<Condition> holding) {
        List<OptionalLong> roundTrips = voters.stream()
                .map(voter -> links.majorityMicros(voter, voters))
                .toList();
        long nearest =
                roundTrips.stream().flatMapToLong(OptionalLong::stream).min().orElse(0);
        for (ServerId voter : voters) {
            if (roundTrips.get(voters.indexOf(voter)).orElse(0) >= FAR_MICROS + FAR_FACTOR * (double) nearest) {
                holding.add(new Condition(LeaderHandicap.FAR, voter, voters));
            }
            if (voters.stream().anyMatch(other -> links.isBroken(voter, other))) {
                holding.add(new Condition(LeaderHandicap.BROKEN_LINK, voter, voters));
            }
        }
    }

    /** The handicaps of those voters of a shard that have any. */
    public Map<ServerId, Set<LeaderHandicap>> of(ClusterState state, ManagedShard shard) {
        List<ServerId> voters = shard.record().voters();
        List<String> zones = state.operations().leaderZones();
        Map<ServerId, Set<LeaderHandicap>> found = new TreeMap<>();
        Set<ServerId> cold = Warmth.coldAmong(voters.stream().filter(isHeard).toList(), this::uptimeMillis);
        for (ServerId voter : voters) {
            RegisteredServer server = state.servers().get(voter);
            boolean isPreferred =
                    server != null && zones.contains(server.record().zone());
            Set<LeaderHandicap> handicaps = EnumSet.noneOf(LeaderHandicap.class);
            if (cold.contains(voter)) {
                handicaps.add(LeaderHandicap.COLD);
            }
            if (!zones.isEmpty() && !isPreferred) {
                handicaps.add(LeaderHandicap.OTHER_ZONE);
            }
            Stream.of(
                            Condition.slowDisk(voter),
                            new Condition(LeaderHandicap.BROKEN_LINK, voter, voters),
                            new Condition(LeaderHandicap.FAR, voter, voters))
                    .filter(condition -> damper.isRemembered(condition)
                            && !(isPreferred && condition.handicap() == LeaderHandicap.FAR))
                    .forEach(condition -> handicaps.add(
                            damper.isActive(condition) ? condition.handicap() : LeaderHandicap.RECOVERING));
            if (!handicaps.isEmpty()) {
                found.put(voter, handicaps);
            }
        }
        return found;
    }

    private long uptimeMillis(ServerId server) {
        HeartbeatRequest heartbeat = heartbeats.latest(server);
        Vitals vitals = heartbeat == null ? Vitals.getDefaultInstance() : heartbeat.getVitals();
        return vitals.hasJvmUptimeMillis() ? vitals.getJvmUptimeMillis() : Warmth.UNKNOWN_MILLIS;
    }

    /** The servers that have a handicap in some shard. */
    public Set<ServerId> servers(ClusterState state) {
        return state.shards().values().stream()
                .flatMap(shard -> of(state, shard).keySet().stream())
                .collect(Collectors.toSet());
    }

    /** How long the fsyncs of a server take at least, if its disk is slow now; otherwise 0. */
    public int slowFsyncMillis(ServerId server) {
        return damper.isActive(Condition.slowDisk(server)) ? slowFsyncMillis.getOrDefault(server, 0) : 0;
    }

    /** Whether the link between this server and another voter of one of its shards is broken now. */
    public boolean isOnBrokenLink(ServerId server) {
        return onBrokenLink.contains(server);
    }

    /** Human-readable notices about slow disks and the preferred zones. */
    public List<String> notices(ClusterState state) {
        List<String> notices = new ArrayList<>();
        for (ServerId server : slowFsyncMillis.keySet()) {
            if (slowFsyncMillis(server) > 0) {
                notices.add("The disk of " + state.labelOf(server) + " is slow: an fsync takes over "
                        + slowFsyncMillis(server) + " ms. It leads only shards that no other server can lead.");
            }
        }
        if (!state.operations().leaderZones().isEmpty()) {
            notices.add("Leaders are preferred in these zones: "
                    + String.join(", ", state.operations().leaderZones()) + ".");
        }
        return notices;
    }
}
