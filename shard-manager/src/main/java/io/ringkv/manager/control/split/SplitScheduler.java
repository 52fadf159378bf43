package io.ringkv.manager.control.split;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.manager.control.Proposals;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.OperationStep;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.SplitPolicy;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.SetSplitPolicy;
import io.ringkv.manager.state.command.operation.StartOperation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Starts splits, one at a time: of a shard that is too large, of the widest one if a server could have no replica, and
 * of one that stays busy. Soft state of one leader term. Confined to the control thread.
 */
public final class SplitScheduler {
    private static final long LOOK_MILLIS = 1_000;
    private static final int NOTICES_MOST = 3;

    /** Each check passes over all shards. */
    private static final int LARGEST_EXAMINED = 100;

    /** Hashing spreads keys evenly, so a half that is this much denser than the other holds a large hash tag. */
    private static final int UNEVEN_DENSITY = 8;

    private static final Pattern HASH_TAG = Pattern.compile("[^{]*(\\{[^}]+}).*", Pattern.DOTALL);

    /** A split that was given up has copied for minutes in vain, and the writes that caused this may last. */
    private static final long LARGE_RETRY_MILLIS = 3_600_000;

    /** When a split of a shard with this range was last seen running. */
    private record Attempt(long rangeEpoch, long millis) {}

    private record Wanted(ManagedShard shard, Token token, String reason) {}

    private final HeartbeatCache heartbeats;
    private final BiPredicate<ServerId, ManagedShard> isHealthy;
    private final Proposals proposals;
    private final Supplier<GroupId> groups;
    private final BusyShards busy = new BusyShards();
    private final List<String> notices = new ArrayList<>();
    private final Map<ShardId, Attempt> attempts = new TreeMap<>();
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

    /**
     * Turns automatic splitting on in a new cluster that wants it, and returns whether its placement must wait for
     * that.
     */
    public boolean turnOnBeforePlacement(ClusterState state) {
        SplitPolicy policy = state.operations().splitPolicy();
        ClusterSettings settings = state.requireBootstrapRecord().settings();
        if (!settings.autoSplit() || policy.isOn()) {
            return false;
        }
        proposals.propose("split-policy", new SetSplitPolicy(policy.forNewCluster(settings.replicationFactor())));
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
        attempts.values().removeIf(attempt -> nowMillis - attempt.millis() >= LARGE_RETRY_MILLIS);
        Operation running = state.operations().split();
        if (running != null) {
            if (running.step() == OperationStep.SPLIT) {
                ShardId shard = running.order().shard();
                attempts.put(
                        shard, new Attempt(state.requireShard(shard).record().rangeEpoch(), nowMillis));
            }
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
            SplitCheck.Obstacle obstacle = obstacle(wanted, state.operations().splitPolicy(), check);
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

    private SplitCheck.@Nullable Obstacle obstacle(Wanted wanted, SplitPolicy policy, SplitCheck check) {
        boolean needsEarlyCopy = policy.needsEarlyCopy(check.storedBytesOf(wanted.shard()));
        Attempt last = attempts.get(wanted.shard().record().id());
        if (needsEarlyCopy
                && last != null
                && last.rangeEpoch() == wanted.shard().record().rangeEpoch()) {
            return new SplitCheck.Obstacle(
                    "its last split was given up",
                    "The next attempt follows within an hour; see ringkv op list --all.",
                    true);
        }
        return check.obstacle(wanted.shard(), wanted.token(), needsEarlyCopy);
    }

    /** The most urgent first. */
    private List<Wanted> wanted(ClusterState state, SplitCheck check) {
        List<Wanted> wanted = new ArrayList<>();
        long limit = SplitCheck.splitBytes(state, state.operations().splitPolicy());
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
        long usable = SplitCheck.usableServers(state);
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
            if (tenant == null && leader != null) {
                tenant = KeyspaceSplit.ofCrowded(shard.record().range(), leader.report());
            }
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

    /** The requests per second that a shard has had for half a minute. */
    public long lastingRateOf(ShardId shard) {
        return busy.lastingRateOf(shard);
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
