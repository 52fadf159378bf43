package io.ringkv.cli.status.view;

import io.ringkv.common.FeatureLevel;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ServerStatus;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Interprets the feature levels in a cluster status. Pure. */
public record FeatureLevels(ClusterView view) {

    /** Without a manager the level is not known. */
    private boolean isKnown() {
        return view.status().getComplete() || view.status().getLevel() > 0;
    }

    public int level() {
        return FeatureLevel.fromField(view.status().getLevel());
    }

    /** Whether the cluster's level was raised, and not all shards have reached it. */
    public boolean isRising() {
        ClusterStatus status = view.status();
        return status.getPlaced() && status.getActiveLevel() < status.getLevel();
    }

    /** The highest level that all servers and managers are known to support. */
    public int supported() {
        return Math.max(level(), highestOfEachProcess().min().orElse(0));
    }

    /** The highest level that any server or manager supports. */
    public int newest() {
        return highestOfEachProcess().max().orElse(0);
    }

    private IntStream highestOfEachProcess() {
        return IntStream.concat(
                view.servers().stream().mapToInt(ServerStatus::getLevelHighest),
                view.managers().stream().mapToInt(ManagerStatus::getLevelHighest));
    }

    public String text() {
        if (!isKnown()) {
            return "not known";
        }
        return level() + (isRising() ? ", but " + view.status().getActiveLevel() + " is still active" : "");
    }

    public void addTo(Map<String, @Nullable Object> json) {
        json.put("featureLevel", isKnown() ? level() : null);
        json.put(
                "activeFeatureLevel",
                isKnown() ? FeatureLevel.fromField(view.status().getActiveLevel()) : null);
        json.put("supportedFeatureLevel", isKnown() ? supported() : null);
    }
}
