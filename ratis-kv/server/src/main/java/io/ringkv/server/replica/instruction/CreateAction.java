package io.ringkv.server.replica.instruction;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ServerId;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.CreateReplica;
import io.ringkv.rpc.VoterAddress;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ledger.LedgerEntry;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates one of the initial replicas of a shard. The steps, any of which may be the last before a crash: record
 * PREPARED in the ledger; create the directory atomically; record MEMBER; open the group, which may then vote. A
 * PREPARED replica has therefore never voted, and a MEMBER always has its directory.
 */
public final class CreateAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(CreateAction.class);

    private final ServerId self;
    private final ReplicaPaths paths;
    private final NewReplicas newReplicas;

    public CreateAction(ServerId self, ReplicaPaths paths, NewReplicas newReplicas) {
        this.self = self;
        this.paths = paths;
        this.newReplicas = newReplicas;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException, IOException {
        LedgerEntry known = order.known();
        if (known != null && known.state() == LedgerEntry.State.MEMBER) {
            return EXECUTED;
        }
        order.checkGroupIsNew();
        CreateReplica create = order.message().getCreate();
        LedgerEntry entry = newReplicas
                .entry(order, create.hasRange() ? create.getRange() : null, create.getRangeEpoch(), create.getLevel())
                .withRestoreRevision(create.getRestoreRevision());
        List<RaftMember> voters = votersOf(create.getVotersList(), self);
        newReplicas.admit(order, entry);
        GroupDirectory directory = GroupDirectory.of(paths.raft(), entry.group());
        DurableFiles.deleteTree(directory.path());
        directory.makeFirst(voters);
        LedgerEntry member = entry.withState(LedgerEntry.State.MEMBER, "");
        newReplicas.write(order, member);
        LOG.info("event=replica-created shard={} group={} voters={}", entry.shard(), entry.group(), voters);
        newReplicas.host(member, create.getFirstLeader() == self.value());
        return EXECUTED;
    }

    static List<RaftMember> votersOf(List<VoterAddress> named, ServerId self) throws RefusedException {
        List<RaftMember> voters = named.stream()
                .map(voter -> new RaftMember(voter.getServerId(), voter.getRaftAddress()))
                .toList();
        if (voters.stream().map(RaftMember::id).distinct().count() != voters.size()) {
            throw new RefusedException("a voter is named twice");
        }
        if (voters.stream().noneMatch(voter -> voter.id() == self.value())) {
            throw new RefusedException("this server is not among the voters");
        }
        return voters;
    }
}
