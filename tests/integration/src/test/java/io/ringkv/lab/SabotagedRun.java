package io.ringkv.lab;

import io.ringkv.lab.run.FaultInjector;
import io.ringkv.lab.run.LabRun;
import io.ringkv.lab.run.LiveCounts;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunListener;
import io.ringkv.lab.run.RunPlan;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.sabotage.Sabotage;
import io.ringkv.lab.sabotage.StandardRun;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.time.Duration;
import java.util.Map;

/** Runs the lab on a sabotaged server in this process. */
final class SabotagedRun {
    private final Sabotage sabotage;

    SabotagedRun(Sabotage sabotage) {
        this.sabotage = sabotage;
    }

    /** Reads and writes while nothing is done to a cluster of one server, until either limit is reached. */
    RunResult quietly(Duration time, int operationsMax, int shards) throws InterruptedException {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(shards)
                .withServerSetting("etcd.port", "0");
        for (Map.Entry<String, String> setting : sabotage.settings().entrySet()) {
            options = options.withServerSetting(setting.getKey(), setting.getValue());
        }
        StandardRun run = sabotage.run();
        LoadOptions load = new LoadOptions(8, 2, run.rate(), Duration.ofSeconds(5), 1);
        RunPlan plan = new RunPlan(run.workload(), load, time, run.keys(), sabotage.toString(), operationsMax);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                options, config -> ServerProcess.start(config, sabotage.server(config.label())))) {
            return new LabRun(cluster.endpoints(), plan, FaultInjector.none(), new SilentListener(), sabotage::client)
                    .run();
        }
    }

    private static final class SilentListener implements RunListener {
        @Override
        public void say(String text) {}

        @Override
        public void second(int number, LiveCounts.Second counts) {}
    }
}
