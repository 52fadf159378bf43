package io.ringkv.server.replica;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.file.DurableFiles;
import io.ringkv.raft.storage.GroupDirectory;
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
 * Puts the disk of a server in agreement with its ledger, before any group is opened: what {@link RestartRules} say is done
 * here. Each step may be interrupted and is done again at the next start.
 */
final class ReplicaRestart {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRestart.class);

    private final ReplicaPaths paths;
    private final ReplicaLedger ledger;
    private final ServerId self;

    ReplicaRestart(ReplicaPaths paths, ReplicaLedger ledger, ServerId self) {
        this.paths = paths;
        this.ledger = ledger;
        this.self = self;
    }

    /**
     * Does all that must be done before groups are opened.
     *
     * @return members to be opened
     */
    List<LedgerEntry> run(String bootId) throws IOException {
        boolean disorder = ledger.present().hostStoppedInDisorder(bootId);
        if (disorder) {
            LOG.warn(
                    "event=host-stopped-in-disorder boot={} before={}",
                    bootId,
                    ledger.present().bootId());
        }
        List<LedgerEntry> members = new ArrayList<>();
        for (LedgerEntry entry : List.copyOf(ledger.present().entries().values())) {
            if (settle(entry, disorder)) {
                members.add(entry);
            }
        }
        TreeSet<GroupId> unknown = new TreeSet<>(paths.groupsOnDisk());
        unknown.removeAll(ledger.present().entries().keySet());
        for (GroupId group : unknown) {
            LOG.warn("event=orphan-set-aside group={}", group);
            paths.setAside(group);
        }
        deleteLeftovers(members.stream().map(LedgerEntry::group).toList());
        // Only now: if the server stops before this point, the terms are raised once more, which does no harm.
        ledger.change(present -> present.running(bootId));
        return members;
    }

    /** They only take room: what cannot be deleted keeps no replica from starting. */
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

    private boolean settle(LedgerEntry entry, boolean disorder) throws IOException {
        GroupDirectory directory = GroupDirectory.of(paths.raft(), entry.group());
        RestartRules.Found found = look(directory, entry, self.value());
        RestartRules.Action action = RestartRules.decide(entry.state(), found, disorder);
        if (action == RestartRules.Action.DISCARD && isRecoveredFrom(entry)) {
            action = RestartRules.Action.SET_ASIDE;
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
            case SET_ASIDE -> {
                LOG.warn(
                        "event=replica-set-aside shard={} group={} state={}",
                        entry.shard(),
                        entry.group(),
                        entry.state());
                paths.setAside(entry.group());
            }
            case LOSE -> lose(entry, RestartRules.reason(found));
            case OPEN -> {
                return true;
            }
            case RAISE_TERM_AND_OPEN -> {
                // In a later term a leader may have removed what was acknowledged: now it shows, and never again.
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

    /** What a log lacks, or how it is damaged; null if it is whole. One that is damaged keeps no other replica from starting. */
    static @Nullable String lossOf(GroupDirectory directory) {
        try {
            return LostTail.of(directory);
        } catch (IOException e) {
            return damageOf(directory);
        }
    }

    private static @Nullable String damageOf(GroupDirectory directory) {
        try {
            String damage = directory.log().damage();
            // All of it could be read just now: the disk has recovered.
            return damage != null ? damage : LostTail.of(directory);
        } catch (IOException e) {
            // Such as a sector that was being written when the power failed. If all of the disk fails, the ledger does
            // too.
            return "its log cannot be read: " + e.getMessage();
        }
    }

    /** Whether a later life of its shard was made here out of this one, whose log is to be kept for people. */
    private boolean isRecoveredFrom(LedgerEntry entry) {
        return entry.state() == LedgerEntry.State.REMOVED
                && ledger.present().entries().values().stream()
                        .anyMatch(other -> other.shard().equals(entry.shard())
                                && other.incarnation() > entry.incarnation()
                                && other.state() == LedgerEntry.State.MEMBER);
    }

    /**
     * What is there of a replica. Term and vote of a member are made anew if it is known what they were; those of one that joins cannot be
     * (see {@link RestartRules}).
     */
    static RestartRules.Found look(GroupDirectory directory, LedgerEntry entry, long self) throws IOException {
        RestartRules.Found found = look(directory);
        boolean isRestored = found == RestartRules.Found.NO_TERM_AND_VOTE
                && entry.state() == LedgerEntry.State.MEMBER
                && LostTermAndVote.restore(directory, self);
        return isRestored ? RestartRules.Found.COMPLETE : found;
    }

    /** A file that is damaged is as good as none: this replica has forgotten, the others of the server have not. */
    static RestartRules.Found look(GroupDirectory directory) throws IOException {
        if (!directory.exists()) {
            return RestartRules.Found.NOTHING;
        }
        return LostTermAndVote.isThere(directory) ? RestartRules.Found.COMPLETE : RestartRules.Found.NO_TERM_AND_VOTE;
    }

    /** Declares a replica lost: first in the ledger, then on disk. */
    void lose(LedgerEntry entry, String reason) throws IOException {
        LOG.error("event=replica-lost shard={} group={} reason=\"{}\"", entry.shard(), entry.group(), reason);
        ledger.change(present -> {
            LedgerEntry now = present.entries().getOrDefault(entry.group(), entry);
            return present.with(now.withState(LedgerEntry.State.LOST, reason));
        });
        paths.setAside(entry.group());
    }
}
