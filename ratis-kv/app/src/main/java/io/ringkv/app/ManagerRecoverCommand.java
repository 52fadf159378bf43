package io.ringkv.app;

import io.ringkv.cli.command.ConnectionOptions;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.manager.main.ManagerSettings;
import io.ringkv.manager.recovery.GroupPlan;
import io.ringkv.manager.recovery.GroupRecovery;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.config.Origin;
import io.ringkv.process.config.Settings;
import io.ringkv.rpc.support.HostPort;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code ringkv manager recover}. */
@Command(
        name = "recover",
        description = {
            "Rebuild a manager group that has permanently lost its majority. Run it on the data directory of a stopped"
                    + " survivor, or on an empty one, while the servers run. Then start that manager.",
            "Without --apply it only shows the plan. The old members are fenced: servers reject them, and one that"
                    + " returns becomes a standby."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv manager recover --data /var/lib/ringkv/m1 --endpoints 10.0.0.1:7400",
            "  ringkv manager recover -c conf/manager.yaml --without s3 --apply"
        })
final class ManagerRecoverCommand extends RingKvTask {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final List<String> ADDRESS_KEYS = List.of("listen-host", "advertise-host", "base-port");

    private final Map<String, String> flags = new LinkedHashMap<>();

    @Option(names = "--apply", description = "Carry out the plan.")
    private boolean apply;

    @Option(
            names = "--without",
            split = ",",
            paramLabel = "SERVER",
            description = "Continue although these servers do not answer.")
    private List<String> without = new ArrayList<>();

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            description = "Read the manager's settings from this YAML file.")
    private @Nullable Path file;

    @Mixin
    private final ConnectionOptions connection = new ConnectionOptions();

    @Option(names = "--data", paramLabel = "DIR", description = "The manager's data directory.")
    void setData(String value) {
        flags.put("data", value);
    }

    @Option(
            names = "--label",
            paramLabel = "LABEL",
            description = "The manager's label. Default: the survivor's, or a free one.")
    void setLabel(String value) {
        flags.put("label", value);
    }

    @Option(names = "--listen-host", paramLabel = "HOST", description = "As for ringkv manager.")
    void setListenHost(String value) {
        flags.put("listen-host", value);
    }

    @Option(names = "--advertise-host", paramLabel = "HOST", description = "As for ringkv manager.")
    void setAdvertiseHost(String value) {
        flags.put("advertise-host", value);
    }

    @Option(
            names = "--base-port",
            paramLabel = "PORT",
            description = "As for ringkv manager. A survivor keeps its addresses unless a host or port is set.")
    void setBasePort(String value) {
        flags.put("base-port", value);
    }

    @Override
    protected int run(Console console) {
        GroupRecovery.Request request = request(console);
        GroupPlanReport report = new GroupPlanReport(console, request.config().dataDirectory());
        ManagerId id = new ManagerId(new SecureRandom().nextLong() | 1);
        try (GroupRecovery recovery = new GroupRecovery(request, id, new GroupId(UUID.randomUUID()))) {
            GroupPlan plan = recovery.run(apply, report::printPlan);
            boolean isBlocked = !plan.blockers().isEmpty();
            report.printResult(plan, apply && !isBlocked);
            return isBlocked ? ExitCode.SAFETY.value() : 0;
        }
    }

    private GroupRecovery.Request request(Console console) {
        Settings settings = ManagerSettings.all();
        // Only a member may use the peer ports, so the client certificate of a variable or profile is of no use.
        flags.putAll(connection.tlsFlags().asSettings());
        ConfigLoader loader = new ConfigLoader(settings, console::warn).flags(flags);
        loader.environment(
                context().environment(),
                name -> settings.all().stream()
                        .noneMatch(setting -> setting.environmentName().equals(name)));
        Config config = (file == null ? loader : loader.file(file)).load();
        boolean keepsAddress = ADDRESS_KEYS.stream()
                .map(key -> Objects.requireNonNull(settings.byKey(key)))
                .allMatch(setting -> config.origin(setting).equals(Origin.DEFAULT));
        return new GroupRecovery.Request(
                ManagerSettings.configOf(config),
                keepsAddress,
                HostPort.parseList(connection.endpoints(context().environment())),
                without,
                connection.timeout(TIMEOUT));
    }
}
