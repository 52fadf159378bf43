package io.ringkv.manager.recovery;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.identity.AdvertisedAddresses;
import io.ringkv.manager.identity.JoinRecord;
import io.ringkv.manager.identity.KnownAddresses;
import io.ringkv.manager.identity.ManagerIdentity;
import io.ringkv.manager.identity.ManagerIdentityFormat;
import io.ringkv.manager.identity.Quarantine;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.log.StateSnapshot;
import io.ringkv.manager.main.ManagerConfig;
import io.ringkv.manager.main.ManagerFormatCheck;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.process.CloseStack;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.Ports;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.process.ProcessSettings;
import io.ringkv.process.tls.Exposure;
import io.ringkv.process.tls.ProcessTls;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the data directory of a stopped manager, or an empty one, into the only member of a new manager group.
 *
 * <p>The steps, any of which may be the last before a crash: fence the servers; quarantine the old log and take a new
 * id; create the new log; record the membership. Until the last step the directory is not a member of the new group,
 * and the recovery can be repeated. Blocks; used by one thread, for one plan.
 */
public final class GroupRecovery implements AutoCloseable {
    private static final String LOG_DIRECTORY = "raft";

    /**
     * What the operator asks for.
     *
     * @param config the settings with which the manager will be started
     * @param keepsAddress whether a directory that has registered addresses keeps them
     * @param without labels or ids of the servers that need not answer
     * @param timeout of each call
     */
    public record Request(
            ManagerConfig config,
            boolean keepsAddress,
            List<HostPort> endpoints,
            List<String> without,
            Duration timeout) {}

    private final Request request;
    private final ManagerId id;
    private final GroupId group;
    private final CloseStack closing = new CloseStack();
    private @Nullable DataDirectory<ManagerIdentity> directory;

    /** The ids must never have been used. */
    public GroupRecovery(Request request, ManagerId id, GroupId group) {
        this.request = request;
        this.id = id;
        this.group = group;
    }

    /**
     * Makes a plan, shows it, and applies it if asked to and if nothing blocks it.
     *
     * @param show receives the plan before anything is changed
     * @return the plan that was applied, which is made again after the servers were fenced; or else the one that was
     *     shown
     */
    public GroupPlan run(boolean apply, Consumer<GroupPlan> show) {
        Path data = request.config().dataDirectory();
        // A newer file would otherwise count as damage, and be quarantined.
        ManagerFormatCheck.run(data);
        ManagerIdentity identity =
                Files.exists(data.resolve("identity")) ? open().identity() : ManagerIdentity.fresh(id);
        GroupId oldGroup = identity.isMember() ? identity.group() : null;
        SurvivorLog survivor = oldGroup == null
                ? SurvivorLog.NONE
                : SurvivorLog.read(
                        GroupDirectory.of(data.resolve(LOG_DIRECTORY), oldGroup).path());
        EventLoops loops = ProcessTls.forCommand(request.config().tls())
                .outgoing(closing.add(EventLoops.start(1, "manager-recovery")));
        ServerSurvey servers = new ServerSurvey(new RecoveryCalls(loops, request.timeout()), identity.cluster());
        Survey survey = servers.read(seeds(data, survivor.state()));

        GroupPlanner planner = new GroupPlanner(survey, survivor);
        ManagerRecord manager = record(identity.record(), planner, survey);
        GroupPlan plan = planner.plan(manager, group, planner.floor(), request.without());
        show.accept(plan);
        if (!apply || !plan.blockers().isEmpty()) {
            return plan;
        }
        // Before the fence, so that an unusable directory changes nothing on the servers.
        DataDirectory<ManagerIdentity> opened = open();
        GroupPlan fenced = new GroupPlanner(servers.fence(survey.cluster(), plan.floor()), survivor)
                .plan(manager, group, plan.floor(), request.without());
        if (!fenced.blockers().isEmpty()) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("The cluster has changed since the plan, and the servers now reject the old managers")
                    .reason(fenced.blockers().get(0))
                    .advice("Repeat the command")
                    .build();
        }
        write(opened, fenced);
        return fenced;
    }

    private DataDirectory<ManagerIdentity> open() {
        if (directory == null) {
            directory = closing.add(DataDirectory.open(
                    request.config().dataDirectory(), new ManagerIdentityFormat(), () -> ManagerIdentity.fresh(id)));
        }
        return directory;
    }

    private Set<String> seeds(Path data, ClusterState survivor) {
        Set<String> seeds = new LinkedHashSet<>();
        Stream.concat(request.endpoints().stream(), request.config().join().stream())
                .forEach(address -> seeds.add(address.toString()));
        seeds.addAll(KnownAddresses.read(data).all());
        if (survivor.exists()) {
            ServerSurvey.addressesIn(survivor.shardMap()).forEach(seeds::add);
        }
        return seeds;
    }

    private ManagerRecord record(@Nullable ManagerRecord known, GroupPlanner planner, Survey survey) {
        ManagerConfig config = request.config();
        String label = !config.label().isEmpty() ? config.label() : known != null ? known.label() : planner.freeLabel();
        Ports ports = config.ports();
        if (known != null && (request.keepsAddress() || ports.client() == 0)) {
            ProcessAddresses last = AdvertisedAddresses.read(config.dataDirectory(), known);
            return new ManagerRecord(id, label, last.client(), last.peer(), last.raft());
        }
        if (ports.client() == 0) {
            throw new RingKvException(
                    ErrorCode.INVALID_CONFIG_VALUE,
                    "base-port is 0, but the ports of the recovered manager must be known before it starts");
        }
        String host = config.advertiseHost();
        ProcessSettings.checkReachableFrom(
                survey.ledgers().values().stream()
                        .map(ledger -> HostPort.parse(ledger.getServer().getClientAddress()))
                        .toList(),
                "manager",
                host);
        ProcessAddresses wanted = ports.on(host);
        return new ManagerRecord(id, label, wanted.client(), wanted.peer(), wanted.raft());
    }

    private void write(DataDirectory<ManagerIdentity> opened, GroupPlan plan) {
        Path log = opened.resolve(LOG_DIRECTORY);
        if (!opened.identity().id().equals(id)) {
            opened.store(opened.identity().asGone());
            Quarantine.begin(opened, log, () -> id);
        }
        ClusterState state = plan.state();
        opened.requireLevel(state.level());
        LogPosition start = new LogPosition(plan.floor(), 1);
        try {
            Exposure.record(request.config().tls(), opened.path());
            DurableFiles.createDirectories(log);
            Path snapshot = log.resolve("recovered-snapshot.new");
            DurableFiles.replace(snapshot, SnapshotCodec.encode(new StateSnapshot(start.term(), start.index(), state)));
            GroupDirectory.of(log, group)
                    .makeRecovered(new RaftMember(id.value(), plan.manager().raftAddress()), snapshot, start);
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.DISK_FAILED)
                    .sentence(
                            "The new log cannot be written to " + log + ", and the servers now reject the old managers")
                    .reason(e.toString())
                    .advice("Repeat the command, with another data directory if necessary")
                    .cause(e)
                    .build();
        }
        JoinRecord joined =
                new JoinRecord(state.requireBootstrapRecord().cluster(), group, plan.manager(), plan.floor());
        opened.store(opened.identity().withJoinRecord(joined).asMember());
    }

    @Override
    public void close() {
        closing.close();
    }
}
