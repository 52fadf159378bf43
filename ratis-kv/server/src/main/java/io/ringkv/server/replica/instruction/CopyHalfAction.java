package io.ringkv.server.replica.instruction;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.CopyHalf;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.raft.ShardStateMachine;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.split.ChildState;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.split.ChildCopy;
import io.ringkv.store.storage.BackgroundPace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the half of a shard that a split is about to give away, and keeps the copy up to date until the child is
 * created from it. Without a usable copy, the child is created from a new one after the split. If the copy cannot be
 * written, that would fail too, so the failure is reported and the manager undoes the split. So is a copy that falls
 * behind, if the manager requires one.
 *
 * <p>A cluster runs one split at a time, so a server has at most one copy. It lies in the child's store directory,
 * which a restart deletes. Thread-safe.
 */
public final class CopyHalfAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(CopyHalfAction.class);

    /** A copy that is at most this many keys behind is reported as ready. */
    private static final int READY_KEYS = 10_000;

    /** @param fenced the parent's meta when the copy began */
    private record Running(GroupId group, ShardId child, HostedReplica parent, ShardMeta fenced, ChildCopy copy) {}

    private final ReplicaPaths paths;
    private final HostedReplicas replicas;
    private final ShardEngines engines;
    private volatile @Nullable Running running;

    public CopyHalfAction(ReplicaPaths paths, HostedReplicas replicas, ShardEngines engines) {
        this.paths = paths;
        this.replicas = replicas;
        this.engines = engines;
    }

    @Override
    public synchronized CompletableFuture<Boolean> act(Order order) {
        CopyHalf request = order.message().getCopyHalf();
        HostedReplica parent = replicas.of(IdMessages.groupId(request.getParentGroupId()));
        ShardMeta meta = parent == null ? null : parent.meta();
        Token token = new Token(request.getToken());
        if (order.known() != null
                || parent == null
                || meta == null
                || meta.replicaEpoch() != order.epoch()
                || meta.currentOperation() != order.operation()
                || !meta.range().contains(token)) {
            return SKIPPED;
        }
        int behind = -1;
        String failure = "";
        try {
            Running present = running;
            present = present != null && present.group().equals(order.group()) && isWanted(present) ? present : null;
            if (parent.copied().epoch() != order.epoch() && present == null) {
                discard();
                TokenRange half = new TokenRange(meta.range().startExclusive(), token);
                ChildCopy copy = ChildCopy.beforeSplit(source(parent), half, target(order.group()));
                present = new Running(order.group(), new ShardId(order.message().getShard()), parent, meta, copy);
                running = present;
            }
            behind = present == null ? 0 : catchUp(present.copy());
            failure = behind < 0 && request.getRequired()
                    ? "clients changed its keys faster than the copy could follow"
                    : "";
        } catch (IOException | RuntimeException | Error e) {
            // Errors too: MapDB throws them, and the copy may then lack a change that its digest has.
            LOG.warn("event=half-not-copied shard={} cause=\"{}\"", meta.shard(), e.toString());
            failure = e instanceof EngineClosedException ? "" : e.toString();
        }
        if (behind < 0) {
            discard(order.group());
            delete(order.group());
        }
        if (behind <= READY_KEYS && (parent.copied().epoch() != order.epoch() || !failure.isEmpty())) {
            LOG.info("event=half-copied shard={} usable={}", meta.shard(), behind >= 0);
            parent.setCopied(new HostedReplica.Copied(order.epoch(), failure));
        }
        return EXECUTED;
    }

    /**
     * Repeats while the copy gains on the writers, who may change more than {@link #READY_KEYS} between two
     * instructions.
     */
    private static int catchUp(ChildCopy copy) throws IOException {
        int behind = copy.catchUp();
        for (int before = Integer.MAX_VALUE; behind > READY_KEYS && behind < before; ) {
            before = behind;
            behind = copy.catchUp();
        }
        return behind;
    }

    private static ChildCopy.Parent source(HostedReplica parent) {
        ShardStateMachine machine = parent.machine();
        if (machine == null) {
            throw new EngineClosedException("The replica is not open.");
        }
        return new ChildCopy.Parent(machine.engine().reader(), machine.engine()::trackChanges);
    }

    private ChildCopy.Target target(GroupId child) throws IOException {
        DurableFiles.deleteTree(paths.store(child));
        Path store = OpenedReplica.engineDirectory(paths.store(child));
        return new ChildCopy.Target(
                engines.stores(),
                engines.settings(),
                engines.prefetch(),
                engines.counters().pace(),
                store,
                snapshotOf(child));
    }

    /** Where {@link #finish} leaves the child's first snapshot. */
    Path snapshotOf(GroupId child) {
        return paths.store(child).resolve("first-snapshot");
    }

    /**
     * Writes the child's first snapshot and fills its store, from the running copy if that is usable.
     *
     * @throws RefusedException if the handover no longer stands
     */
    void finish(Order order, HostedReplica parent, ChildState child) throws IOException, RefusedException {
        // The child's keys are unavailable until then, also while an early copy still holds the monitor.
        try (BackgroundPace.Hurry unused = engines.counters().pace().hurry()) {
            finishAlone(order, parent, child);
        }
    }

    private synchronized void finishAlone(Order order, HostedReplica parent, ChildState child)
            throws IOException, RefusedException {
        Running present = running;
        boolean built = false;
        if (present != null
                && present.group().equals(order.group())
                && present.parent().equals(parent)) {
            running = null;
            built = finish(present.copy(), order, child);
        }
        discard(order.group());
        if (!built) {
            built = finish(ChildCopy.afterSplit(source(parent), child, target(order.group())), order, child);
        }
        if (!built) {
            throw new RefusedException("the parent dropped the handover during the copy");
        }
    }

    private static boolean finish(ChildCopy copy, Order order, ChildState child) throws IOException {
        boolean built = false;
        try {
            built = copy.finish(child, order.epoch());
            return built;
        } finally {
            if (!built) {
                copy.discard();
            }
        }
    }

    /** Deletes, in the background, a copy whose split was undone or has ended without it. */
    public void tick(Executor control) {
        Running present = running;
        if (present != null && !isWanted(present)) {
            control.execute(() -> discard(present));
        }
    }

    private boolean isWanted(Running copy) {
        try {
            ShardReader reader = copy.parent().reader();
            ShardMeta meta = reader.meta();
            boolean isFenced = meta != null
                    && meta.replicaEpoch() == copy.fenced().replicaEpoch()
                    && meta.rangeEpoch() == copy.fenced().rangeEpoch();
            return isFenced || ChildCopy.handover(reader, copy.child()) != null;
        } catch (EngineClosedException e) {
            return false;
        }
    }

    private synchronized void discard(Running unwanted) {
        if (unwanted.equals(running)) {
            discard();
        }
    }

    /** Waits only for a copy for this group. */
    private void discard(GroupId child) {
        Running present = running;
        if (present != null && present.group().equals(child)) {
            discard(present);
        }
    }

    /**
     * Ends the running copy for this group. An instruction calls this before it deletes or reuses the group's store
     * directory; discarding the copy later would delete the files of the new replica.
     */
    void forget(GroupId group) {
        discard(group);
    }

    /** Deletes the running copy, if there is one. */
    public synchronized void discard() {
        Running present = running;
        if (present != null) {
            present.copy().discard();
            delete(present.group());
            running = null;
        }
    }

    private void delete(GroupId child) {
        try {
            DurableFiles.deleteTree(paths.store(child));
        } catch (IOException e) {
            LOG.warn("event=copy-not-deleted group={}", child, e);
        }
    }
}
