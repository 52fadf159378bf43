package io.ringkv.lab.sabotage;

import io.ringkv.lab.schedule.Target;
import io.ringkv.lab.workload.WorkloadKind;
import java.util.List;

/**
 * The default lab run that detects a sabotage. Immutable.
 *
 * @param workload what callers do
 * @param nemesis what is done to the cluster, as {@code lab run --nemesis} takes it
 * @param targets the roles that the faults may target
 * @param seconds how long
 * @param keys different keys
 * @param rate operations per second; 0 = as fast as answers come
 * @param servers of the cluster
 * @param archive whether a continuous backup runs beside the load
 */
public record StandardRun(
        WorkloadKind workload,
        String nemesis,
        List<Target> targets,
        int seconds,
        int keys,
        double rate,
        int servers,
        boolean archive) {
    /** Checks and copies. */
    public StandardRun {
        targets = List.copyOf(targets);
    }

    static StandardRun of(WorkloadKind workload, String nemesis, int seconds) {
        return new StandardRun(workload, nemesis, List.of(Target.values()), seconds, 20, 0, 3, false);
    }

    StandardRun withTargets(Target... changed) {
        return new StandardRun(workload, nemesis, List.of(changed), seconds, keys, rate, servers, archive);
    }

    StandardRun withKeys(int changed) {
        return new StandardRun(workload, nemesis, targets, seconds, changed, rate, servers, archive);
    }

    StandardRun withRate(double changed) {
        return new StandardRun(workload, nemesis, targets, seconds, keys, changed, servers, archive);
    }

    StandardRun withServers(int changed) {
        return new StandardRun(workload, nemesis, targets, seconds, keys, rate, changed, archive);
    }

    StandardRun withArchive() {
        return new StandardRun(workload, nemesis, targets, seconds, keys, rate, servers, true);
    }

    @Override
    public String toString() {
        return "lab run --workload " + workload + (nemesis.equals("none") ? "" : " --nemesis " + nemesis)
                + (archive ? " --archive" : "");
    }
}
