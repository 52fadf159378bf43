package io.ringkv.server.replica.instruction;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.member.LossReports;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.RecoverReplica;
import io.ringkv.server.dump.ReplicaRemains;
import io.ringkv.server.raft.LostReplicaException;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.raft.ReplicaRecovery;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import io.ringkv.server.replica.LostReplicas;
import io.ringkv.server.replica.ReplicaOpener;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.ShardEngines;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the only replica of a shard's new incarnation from this server's replica of the previous one, which has lost
 * its majority. That replica may be LOST; its quarantined files are then only read.
 *
 * <p>The steps, any of which may be the last before a crash: close the old group; record the new one as PREPARED in the
 * ledger; create its directory with the snapshot, atomically; in one ledger write, make the new replica a MEMBER and
 * the old one REMOVED; quarantine the old directory instead of deleting it. Until that write the old replica is
 * unchanged, and the repeated instruction starts over. After it, the old replica never takes part again.
 */
public final class RecoverAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(RecoverAction.class);

    private final ServerId self;
    private final ReplicaPaths paths;
    private final ReplicaLedger ledger;
    private final HostedReplicas replicas;
    private final LostReplicas lost;
    private final ReplicaOpener opener;
    private final NewReplicas newReplicas;
    private final ShardEngines engines;
    private final ShardLogEntries entries;
    private final LossReports losses;
    private final DiskSteps steps;

    public RecoverAction(
            ServerId self,
            ReplicaPaths paths,
            ReplicaLedger ledger,
            HostedReplicas replicas,
            LostReplicas lost,
            ReplicaOpener opener,
            NewReplicas newReplicas,
            ShardEngines engines,
            ShardLogEntries entries,
            LossReports losses,
            DiskSteps steps) {
        this.self = self;
        this.paths = paths;
        this.ledger = ledger;
        this.replicas = replicas;
        this.lost = lost;
        this.opener = opener;
        this.newReplicas = newReplicas;
        this.engines = engines;
        this.entries = entries;
        this.losses = losses;
        this.steps = steps;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException, IOException {
        LedgerEntry known = order.known();
        if (known != null && known.state() == LedgerEntry.State.MEMBER) {
            if (replicas.of(known.group()) == null) {
                newReplicas.host(known);
            }
            return EXECUTED;
        }
        order.checkGroupIsNew();
        RecoverReplica recover = order.message().getRecover();
        if (recover.getVoter().getServerId() != self.value()) {
            throw new RefusedException("it is meant for another server");
        }
        GroupId formerGroup = IdMessages.groupId(recover.getFormerGroupId());
        LedgerEntry former = ledger.entry(formerGroup);
        HostedReplica replica = replicas.of(formerGroup);
        ReplicaRemains remains =
                former != null && former.state() == LedgerEntry.State.LOST ? lost.remainsOf(formerGroup) : null;
        if (former == null || (replica == null && remains == null)) {
            throw new RefusedException("this server has no replica to recover the shard from");
        }
        boolean isThere = remains != null
                || former.state() == LedgerEntry.State.MEMBER
                || former.state() == LedgerEntry.State.JOINING;
        if (!isThere || former.incarnation() >= order.message().getIncarnation()) {
            throw new RefusedException("the replica to recover the shard from is " + former.state() + " of incarnation "
                    + former.incarnation());
        }
        LedgerEntry entry = newReplicas.entry(
                order, recover.hasRange() ? recover.getRange() : null, recover.getRangeEpoch(), recover.getLevel());
        if (remains != null) {
            recoverLost(order, former, entry, remains);
            return EXECUTED;
        }
        return opener.replace(Objects.requireNonNull(replica), () -> {
                    recoverMember(order, former, entry);
                    replicas.remove(replica);
                })
                .thenApply(done -> {
                    if (done) {
                        newReplicas.host(entry.withState(LedgerEntry.State.MEMBER, ""));
                    }
                    return done;
                });
    }

    private void recoverMember(Order order, LedgerEntry former, LedgerEntry entry)
            throws IOException, LostReplicaException {
        prepare(order, entry);
        OpenedReplica.Place place = new OpenedReplica.Place(
                former.shard(),
                former.incarnation(),
                GroupDirectory.of(paths.raft(), former.group()),
                paths.store(former.group()),
                former.leastEnd());
        complete(
                order,
                former,
                entry,
                ReplicaRecovery.run(
                        place, engines, opener.peersOf(former.group()), markOf(order, entry), reportOf(former)));
    }

    private void recoverLost(Order order, LedgerEntry former, LedgerEntry entry, ReplicaRemains remains)
            throws IOException {
        prepare(order, entry);
        // It is deleted with the former store.
        Path scratch = paths.store(former.group()).resolve("recovery");
        DurableFiles.deleteTree(scratch);
        DurableFiles.createDirectories(OpenedReplica.outbox(scratch));
        complete(order, former, entry, remains.recover(engines, scratch, markOf(order, entry), reportOf(former)));
        HostedReplica closed = replicas.of(former.group());
        if (closed != null) {
            replicas.remove(closed);
        }
        newReplicas.host(entry.withState(LedgerEntry.State.MEMBER, ""));
    }

    private Function<ShardMeta, byte[]> markOf(Order order, LedgerEntry entry) {
        return meta -> entries.restoreMark(
                meta, entry.incarnation(), order.epoch(), order.message().getRecover());
    }

    private Consumer<List<String>> reportOf(LedgerEntry former) {
        return items -> losses.recordDamage(former.shard().value(), Math.max(0, former.leastEnd()), items);
    }

    private void prepare(Order order, LedgerEntry entry) throws IOException {
        newReplicas.write(order, entry);
        steps.made(entry.group(), DiskSteps.Step.PREPARED_IN_LEDGER);
        DurableFiles.deleteTree(GroupDirectory.of(paths.raft(), entry.group()).path());
        DurableFiles.deleteTree(paths.store(entry.group()));
    }

    private void complete(Order order, LedgerEntry former, LedgerEntry entry, ReplicaRecovery.Recovered recovered)
            throws IOException {
        GroupDirectory directory = GroupDirectory.of(paths.raft(), entry.group());
        RaftMember member = new RaftMember(
                self.value(), order.message().getRecover().getVoter().getRaftAddress());
        directory.makeRecovered(member, recovered.snapshot(), recovered.position());
        steps.made(entry.group(), DiskSteps.Step.DIRECTORY_MADE);
        ledger.change(present -> present.withManagerTerm(order.managerTerm())
                .with(entry.withState(LedgerEntry.State.MEMBER, ""))
                .with(former.withState(LedgerEntry.State.REMOVED, "").withEpoch(order.epoch(), order.managerTerm())));
        steps.made(entry.group(), DiskSteps.Step.MEMBER_IN_LEDGER);
        LOG.warn(
                "event=shard-recovered shard={} incarnation={} group={} former={} position={}",
                entry.shard(),
                entry.incarnation(),
                entry.group(),
                former.group(),
                recovered.position());
        try {
            paths.moveToQuarantine(former.group());
        } catch (IOException e) {
            // The shard is recovered; the next start quarantines the directory.
            LOG.warn("event=former-replica-not-quarantined group={}", former.group(), e);
        }
    }
}
