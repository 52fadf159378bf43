package io.ringkv.server.replica;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.GroupLog;
import io.ringkv.raft.storage.LostTail;
import io.ringkv.raft.storage.LostTermAndVote;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles a server's disk with its ledger before any group is opened, by carrying out the decisions of
 * {@link RestartRules}. Every step may be interrupted, and is then repeated at the next start.
 */
public final class ReplicaRestart {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRestart.class);

    private final ReplicaPaths paths;
    private final ReplicaLedger ledger;
    private final LostReplicas lostReplicas;
    private final ServerId self;

    public ReplicaRestart(ReplicaPaths paths, ReplicaLedger ledger, LostReplicas lostReplicas, ServerId self) {
        this.paths = paths;
        this.ledger = ledger;
        this.lostReplicas = lostReplicas;
        this.self = self;
    }

    /**
     * Does all that must be done before groups are opened.
     *
     * @return members to be opened
     */
    public List<LedgerEntry> run(String bootId) throws IOException {
        boolean unclean = ledger.present().hadUncleanShutdown(bootId);
        if (unclean) {
            LOG.warn(
                    "event=unclean-shutdown boot={} before={}",
                    bootId,
                    ledger.present().bootId());
        }
        List<LedgerEntry> members = new ArrayList<>();
        for (LedgerEntry entry : List.copyOf(ledger.present().entries().values())) {
            if (settle(entry, unclean)) {
                members.add(entry);
            } else if (entry.state() == LedgerEntry.State.LOST) {
                lostReplicas.inspect(entry.group());
            }
        }
        TreeSet<GroupId> unknown = new TreeSet<>(paths.groupsOnDisk());
        unknown.removeAll(ledger.present().entries().keySet());
        for (GroupId group : unknown) {
            LOG.warn("event=orphan-quarantined group={}", group);
            paths.moveToQuarantine(group);
        }
        deleteLeftovers(members.stream().map(LedgerEntry::group).toList());
        // Record this last: if the server stops before this point, the terms are raised once more, which is harmless.
        ledger.change(present -> present.running(bootId));
        return members;
    }

    /** Leftovers only waste space, so a failure to delete them does not keep any replica from starting. */
    private void deleteLeftovers(List<GroupId> members) {
        try {
            for (Path leftover : paths.leftovers(members)) {
                LOG.info("event=leftover-deleted path={}", leftover);
                DurableFiles.deleteTree(leftover);
            }
        } catch (IOException | DirectoryIteratorException e) {
            LOG.warn("event=leftovers-not-deleted", e);
        }
    }

    private boolean settle(LedgerEntry entry, boolean unclean) throws IOException {
        GroupDirectory directory = GroupDirectory.of(paths.raft(), entry.group());
        RestartRules.Found found = inspect(directory, entry, self.value());
        RestartRules.Action action = RestartRules.decide(entry.state(), found, unclean);
        if (action == RestartRules.Action.DISCARD && isRecoveredFrom(entry)) {
            action = RestartRules.Action.QUARANTINE;
        }
        switch (action) {
            case NOTHING -> {}
            case DISCARD -> {
                LOG.info(
                        "event=leftovers-discarded shard={} group={} state={}",
                        entry.shard(),
                        entry.group(),
                        entry.state());
                DurableFiles.deleteTree(directory.path());
                DurableFiles.deleteTree(paths.store(entry.group()));
            }
            case QUARANTINE -> {
                LOG.warn(
                        "event=replica-directory-quarantined shard={} group={} state={}",
                        entry.shard(),
                        entry.group(),
                        entry.state());
                paths.moveToQuarantine(entry.group());
            }
            case LOSE -> lose(entry, RestartRules.reason(found));
            case OPEN -> {
                return true;
            }
            case RAISE_TERM_AND_OPEN -> {
                // Check for a lost log tail before raising the term. Afterwards it cannot be detected, because the
                // leader of a later term may have removed acknowledged entries.
                String lost = lossOf(directory);
                if (lost != null) {
                    lose(entry, lost);
                    return false;
                }
                directory.raiseTermAfterHostStop(self.value());
                return true;
            }
        }
        return false;
    }

    /**
     * Describes what the log has lost or how it is corrupt; null if it is intact. A corrupt log does not keep other
     * replicas from starting.
     */
    static @Nullable String lossOf(GroupDirectory directory) {
        try {
            return LostTail.of(directory);
        } catch (IOException e) {
            return damageOf(directory);
        }
    }

    private static @Nullable String damageOf(GroupDirectory directory) {
        try {
            String damage = new GroupLog(directory).damage();
            // The whole log was readable this time, so the disk has recovered.
            return damage != null ? damage : LostTail.of(directory);
        } catch (IOException e) {
            // For example, a sector that was being written when the power failed. If the whole disk fails, so does the
            // ledger.
            return "its log cannot be read: " + e.getMessage();
        }
    }

    /**
     * Whether a later incarnation of the shard was recovered from this replica, whose log is then kept for inspection.
     */
    private boolean isRecoveredFrom(LedgerEntry entry) {
        return entry.state() == LedgerEntry.State.REMOVED
                && ledger.present().entries().values().stream()
                        .anyMatch(other -> other.shard().equals(entry.shard())
                                && other.incarnation() > entry.incarnation()
                                && other.state() == LedgerEntry.State.MEMBER);
    }

    /**
     * Inspects a replica's directory. A member's term and vote are restored if they are known; those of a joining
     * replica cannot be (see {@link RestartRules}).
     */
    static RestartRules.Found inspect(GroupDirectory directory, LedgerEntry entry, long self) throws IOException {
        RestartRules.Found found = inspect(directory);
        boolean isRestored = found == RestartRules.Found.NO_TERM_AND_VOTE
                && entry.state() == LedgerEntry.State.MEMBER
                && LostTermAndVote.restore(directory, self);
        return isRestored ? RestartRules.Found.COMPLETE : found;
    }

    /** A corrupt file counts as missing: this replica is lost, but the server's other replicas are not affected. */
    static RestartRules.Found inspect(GroupDirectory directory) throws IOException {
        if (!directory.exists()) {
            return RestartRules.Found.NOTHING;
        }
        return LostTermAndVote.isThere(directory) ? RestartRules.Found.COMPLETE : RestartRules.Found.NO_TERM_AND_VOTE;
    }

    /** Declares a replica lost: first in the ledger, then on disk. */
    void lose(LedgerEntry entry, String reason) throws IOException {
        lostReplicas.inspect(entry.group());
        LOG.error("event=replica-lost shard={} group={} reason=\"{}\"", entry.shard(), entry.group(), reason);
        ledger.change(present -> {
            LedgerEntry now = present.entries().getOrDefault(entry.group(), entry);
            return present.with(now.withState(LedgerEntry.State.LOST, reason));
        });
        paths.moveToQuarantine(entry.group());
    }
}
