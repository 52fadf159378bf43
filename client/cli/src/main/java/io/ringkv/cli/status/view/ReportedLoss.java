package io.ringkv.cli.status.view;

import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.DataLoss;
import io.ringkv.rpc.ManagerRecord;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A loss of committed entries that no operator has acknowledged yet.
 *
 * @param process the label of the server or manager that reports it
 * @param address that process's client address
 */
public record ReportedLoss(String process, String address, DataLoss loss) {
    private static final int PROBLEMS_MAX = 10;

    /** The losses of all managers, then those of the servers that are not removed. */
    public static List<ReportedLoss> of(ClusterView view) {
        List<ReportedLoss> all = new ArrayList<>();
        for (ManagerStatus manager : view.managers()) {
            ManagerRecord record = manager.getManager();
            manager.getLossesList()
                    .forEach(loss -> all.add(new ReportedLoss(record.getLabel(), record.getClientAddress(), loss)));
        }
        for (ServerStatus server : view.servers()) {
            ServerRecord record = server.getServer();
            server.getVitals()
                    .getLossesList()
                    .forEach(loss -> all.add(new ReportedLoss(record.getLabel(), record.getClientAddress(), loss)));
        }
        return all;
    }

    /** The lines of {@code status} about state that went back in time; empty if there is none. */
    static List<String> problems(ClusterView view) {
        ClusterStatus status = view.status();
        List<ReportedLoss> all = of(view);
        List<String> problems = new ArrayList<>();
        all.stream().limit(PROBLEMS_MAX).forEach(loss -> problems.add("DATA LOSS in " + loss.text()));
        if (!all.isEmpty()) {
            problems.add(all.size() + (all.size() == 1 ? " loss is" : " losses are")
                    + " not acknowledged; run ringkv doctor");
        }
        if (status.getManagerBehind()) {
            problems.add("the managers' log is older than the servers' shard map, so nothing is repaired");
        }
        return problems;
    }

    /** Names the group and the process. */
    public String place() {
        return (loss.getShard() == 0 ? "the managers' log" : "shard " + loss.getShard()) + " on " + process;
    }

    /** The place and what was found there. */
    public String text() {
        return place() + ": " + loss.getDescription();
    }

    /** The JSON form. */
    public Map<String, @Nullable Object> describe() {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("process", process);
        object.put("shard", loss.getShard() == 0 ? null : loss.getShard());
        object.put("id", loss.getId());
        object.put("description", loss.getDescription());
        return object;
    }
}
