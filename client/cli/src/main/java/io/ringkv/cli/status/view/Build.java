package io.ringkv.cli.status.view;

import io.ringkv.support.build.BuildVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The build that a server or manager runs.
 *
 * @param version empty if the process has not reported it
 */
public record Build(String version, String commit) {
    /** Parses what a process reports; see {@link BuildVersion#withCommit}. */
    public static Build parse(String reported) {
        String[] parts = reported.split("\\+", 2);
        return new Build(parts[0], parts.length > 1 ? parts[1] : BuildVersion.UNKNOWN);
    }

    /** One line for each build in the cluster, with the processes that run it. */
    public static List<String> summary(ClusterView view) {
        Map<String, List<String>> labels = new TreeMap<>();
        BiConsumer<String, String> add =
                (reported, label) -> labels.computeIfAbsent(parse(reported).text(), build -> new ArrayList<>())
                        .add(label);
        view.managers()
                .forEach(manager ->
                        add.accept(manager.getVersion(), manager.getManager().getLabel()));
        view.servers()
                .forEach(server ->
                        add.accept(server.getVersion(), server.getServer().getLabel()));
        return labels.entrySet().stream()
                .map(build -> build.getKey() + " on " + LabelRanges.of(build.getValue()))
                .toList();
    }

    public void addTo(Map<String, @Nullable Object> json) {
        json.put("version", version);
        json.put("commit", commit);
    }

    private String text() {
        return version.isEmpty() ? "not reported" : version + " (commit " + commit + ")";
    }
}
