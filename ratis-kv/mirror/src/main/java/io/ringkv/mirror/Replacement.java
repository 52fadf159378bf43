package io.ringkv.mirror;

import com.google.protobuf.ByteString;
import io.ringkv.client.backup.Waits;
import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import java.util.List;
import java.util.Optional;

/**
 * Replaces the keys, users and limits of a mirror by a new copy of its source. The methods block.
 *
 * <p>Invariant: they are replaced together or not at all, wherever the process is killed. The keys wait beside the
 * former ones, and the keyspace closes with a digest of its former users. The change of the users at the managers then
 * decides: {@link #settle} completes the copy if the users have changed, and discards it otherwise. That needs no
 * source.
 */
final class Replacement {
    private final MirrorTarget target;
    private final long owner;

    /** @param owner the process that owns the mirror */
    Replacement(MirrorTarget target, long owner) {
        this.target = target;
        this.owner = owner;
    }

    /**
     * Returns the keyspace with the copy, under its new id.
     *
     * @param installUsers empty if the keyspace keeps its users
     */
    KeyspaceRecord copy(
            KeyspaceRecord keyspace,
            MirrorSource source,
            Head head,
            KeyspaceLimits limits,
            Optional<Runnable> installUsers) {
        long id = keyspace.getId();
        Optional<List<ByteString>> deleted = source.deletionsAt(head.revision()).keys();
        MirrorStep.Part.Builder part = MirrorStep.Part.newBuilder().setCopy(target.random.nextLong(1, Long.MAX_VALUE));
        target.send(
                id,
                step().setCopy(KeyspaceMirror.Copy.newBuilder()
                        .setId(part.getCopy())
                        .setSource(head.source())
                        .setRevision(head.revision())
                        .setLimits(limits)
                        .setLacksEvents(deleted.isEmpty())));
        target.copy.send(new SourceCopy(source, head.revision(), true), deleted.orElse(List.of()), load -> {
            target.send(id, step().setPart(part.clone().setLoad(load)));
            part.setIndex(part.getIndex() + 1);
        });
        if (installUsers.isPresent()) {
            target.send(
                    id,
                    step().setClose(KeyspaceMirror.Copy.newBuilder()
                            .setId(part.getCopy())
                            .setFormerUsers(UserSync.digestOf(UserSync.presentIn(target)))));
            installUsers.get().run();
            shutOutFormerUsers(id);
        }
        target.send(id, step().setPart(part));
        return target.installed();
    }

    /** Ends the copy that a process has left, if there is one, and returns the keyspace after that. */
    KeyspaceRecord settle(KeyspaceRecord keyspace) {
        KeyspaceMirror.Copy copy = keyspace.getMirror().getCopy();
        if (copy.getFormerUsers() != 0 && copy.getFormerUsers() != UserSync.digestOf(UserSync.presentIn(target))) {
            shutOutFormerUsers(keyspace.getId());
            target.send(
                    keyspace.getId(),
                    step().setPart(MirrorStep.Part.newBuilder()
                            .setCopy(copy.getId())
                            .setIndex(keyspace.getMirror().getParts())));
            return target.installed();
        }
        KeyspaceRecord now = keyspace;
        while (now.getMirror().hasCopy() || now.getMirror().getParts() > 0) {
            target.send(keyspace.getId(), step().setDiscard(true));
            now = target.installed();
        }
        return now;
    }

    private void shutOutFormerUsers(long id) {
        long version = Waits.result(target.users.read(target.name())).getVersion();
        Waits.result(target.calls.requireAccessVersion(id, version));
    }

    private MirrorStep.Builder step() {
        return MirrorStep.newBuilder().setOwner(owner);
    }
}
