package io.ringkv.manager.control.split;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.manager.control.Proposals;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.SplitPolicy;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.SetSplitPolicy;
import io.ringkv.manager.state.command.StartOperation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Starts splits, one at a time: of a shard that is too large, of the widest one if a server could have no replica, and of one
 * that stays busy. Soft state of one leader term. Confined to the control thread.
 */
public final class SplitScheduler {
    private static final long LOOK_MILLIS = 1_000;
    private static final int NOTICES_MOST = 3;

    /** Each check passes over all shards. */
    private static final int LARGEST_EXAMINED = 100;

    /** Hashing spreads keys evenly, so a half that is this much denser than the other holds a large hash tag. */
    private static final int UNEVEN_DENSITY = 8;

    private static final Pattern HASH_TAG = Pattern.compile("[^{]*(\\{[^}]+}).*", Pattern.DOTALL);

    private record Wanted(ManagedShard shard, Token token, String reason) {}

    private final HeartbeatCache heartbeats;
    private final BiPredicate<ServerId, ManagedShard> isHealthy;
    private final Proposals proposals;
    private final Supplier<GroupId> groups;
    private final BusyShards busy = new BusyShards();
    private final List<String> notices = new ArrayList<>();
    private long lookedMillis;
    private String due = "";

    public SplitScheduler(
            HeartbeatCache heartbeats,
            BiPredicate<ServerId, ManagedShard> isHealthy,
            Proposals proposals,
            Supplier<GroupId> groups) {
        this.heartbeats = heartbeats;
        this.isHealthy = isHealthy;
        this.proposals = proposals;
        this.groups = groups;
    }

    /** Turns automatic splitting on in a new cluster that wants it, and returns whether its placement must wait for that. */
    public boolean turnOnBeforePlacement(ClusterState state) {
        SplitPolicy policy = state.operations().splitPolicy();
        ClusterSettings settings = state.requireBootstrapRecord().settings();
        if (!settings.autoSplit() || policy.isOn() || state.level() < SplitPolicy.FIRST_LEVEL) {
            return false;
        }
        proposals.propose(
                "split-policy", new SetSplitPolicy(policy.forNewCluster(state.level(), settings.replicationFactor())));
        return true;
    }

    /**
     * Advances time.
     *
     * @param mayStart whether the manager may start an operation on a shard now
     */
    public void tick(ClusterState state, long nowMillis, Predicate<ShardId> mayStart) {
        if (nowMillis - lookedMillis < LOOK_MILLIS) {
            return;
        }
        lookedMillis = nowMillis;
        busy.tick(state, heartbeats, nowMillis);
        notices.clear();
        if (state.operations().split() != null) {
            return;
        }
        due = "";
        if (!state.isPlaced()
                || !state.operations().splitPolicy().isOn()
                || state.operations().paused()) {
            return;
        }
        SplitCheck check = new SplitCheck(state, heartbeats, isHealthy);
        for (Wanted wanted : wanted(state, check)) {
            ShardId id = wanted.shard().record().id();
            SplitCheck.Obstacle obstacle = check.obstacle(wanted.shard(), wanted.token(), false);
            if (due.isEmpty() && (obstacle == null || !obstacle.isLasting())) {
                due = "shard " + id + ", " + wanted.reason();
            }
            if (obstacle == null && mayStart.test(id)) {
                Split split = new Split(wanted.token(), state.nextShard(), groups.get());
                proposals.propose(
                        "start split",
                        new StartOperation(OperationOrder.split(id, split, wanted.reason(), Requester.POLICY)));
                return;
            }
            if (obstacle != null && obstacle.isLasting()) {
                notice("Shard " + id + " should be split, but " + obstacle.reason() + ". " + obstacle.advice());
                if (state.shards().size() >= ClusterSettings.MAX_FIRST_SHARDS) {
                    return;
                }
            }
        }
    }

    /** The most urgent first. */
    private List<Wanted> wanted(ClusterState state, SplitCheck check) {
        List<Wanted> wanted = new ArrayList<>();
        long limit = state.operations().splitPolicy().bytes();
        List<ManagedShard> large = state.shards().values().stream()
                .filter(shard -> check.divisibleBytesOf(shard) > limit)
                .sorted(Comparator.comparingLong(check::bytesOf).reversed())
                .limit(LARGEST_EXAMINED)
                .toList();
        for (ManagedShard shard : large) {
            String size = SplitCheck.mebibytes(check.bytesOf(shard));
            if (isLopsided(shard, state, check)) {
                notice("Shard " + shard.record().id() + " holds " + size
                        + ", but is not split again: its last split left nearly all"
                        + " data in one half. Keys with the same hash tag cannot be divided; use more tags.");
            } else {
                wanted.add(halved(
                        shard, "split-large: the shard holds " + size + ", more than " + SplitCheck.mebibytes(limit)));
            }
        }
        long usable = state.servers().values().stream()
                .filter(RegisteredServer::isUsable)
                .count();
        if ((long) state.shards().size() * state.replicationFactor() < usable) {
            state.shards().values().stream()
                    .max(Comparator.comparing(shard -> shard.record().range().size()))
                    .ifPresent(widest -> wanted.add(halved(
                            widest, "split-for-servers: there are fewer replicas than the " + usable + " servers")));
        }
        for (ManagedShard shard : state.shards().values()) {
            BusyShards.Load load = busy.of(shard);
            HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
            KeyspaceSplit tenant = leader == null
                    ? null
                    : KeyspaceSplit.of(shard.record().range(), leader.report().getKeyspacesList(), load, limit);
            if (tenant != null) {
                wanted.add(new Wanted(shard, tenant.token(), tenant.reason()));
            } else if (load != null && !load.isHot() && state.shards().size() > 1 && usable > 1) {
                wanted.add(new Wanted(
                        shard,
                        new Token(load.sample().getMedianToken()),
                        "split-busy: the shard gets " + load.perSecond() + " requests/s, far more than the others"));
            }
        }
        return wanted;
    }

    private static Wanted halved(ManagedShard shard, String reason) {
        return new Wanted(shard, Split.middleOf(shard.record().range()), reason);
    }

    private boolean isLopsided(ManagedShard shard, ClusterState state, SplitCheck check) {
        ManagedShard child = state.childOf(shard);
        ManagedShard other = child == null ? state.parentOf(shard) : child;
        return other != null
                && heartbeats.leaderOf(other) != null
                && !SplitCheck.holdsHalf(child == null ? other : shard, heartbeats)
                && check.divisibleBytesOf(shard) / shard.record().range().fraction()
                        > UNEVEN_DENSITY
                                * (check.bytesOf(other) / other.record().range().fraction());
    }

    private void notice(String notice) {
        if (notices.size() < NOTICES_MOST) {
            notices.add(notice);
        }
    }

    /** The split that starts next, as soon as its shard allows; empty if none is due. */
    public String due() {
        return due;
    }

    /** A bounded number of human-readable notices about splits that need an operator. */
    public List<String> notices() {
        return List.copyOf(notices);
    }

    /**
     * Describes a lasting load on one key or hash tag of the shard; empty if there is none.
     *
     * @param mayName whether the reader may see keys
     */
    public String hotSpot(ManagedShard shard, boolean mayName) {
        BusyShards.Load load = busy.of(shard);
        if (load == null || !load.isHot()) {
            return "";
        }
        ShardId id = shard.record().id();
        return "shard " + id + " gets " + load.perSecond() + " requests/s, "
                + load.sample().getHotPercent() + "% of them for "
                + (mayName
                        ? name(load.sample().getHotKey())
                        : "one key or hash tag, which ringkv explain shard " + id + " names");
    }

    private static String name(ByteString key) {
        String text = key.isValidUtf8() && key.toStringUtf8().chars().noneMatch(Character::isISOControl)
                ? key.toStringUtf8()
                : TextFormat.escapeBytes(key);
        Matcher tag = HASH_TAG.matcher(text);
        return tag.matches() ? "the hash tag " + tag.group(1) : "the key " + text;
    }
}
