package io.ringkv.mirror;

import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.client.operation.ChangeCursor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.snapshot.LastDeletions;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.mirror.cluster.KeyspaceListing;
import io.ringkv.mirror.cluster.RecentUsers;
import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Lineages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Another cluster whose keyspaces are mirrored. It holds no connection or thread for a keyspace. Thread-safe. */
public final class SourceCluster {
    private static final long SWEEP_POLL_MILLIS = 100;
    private static final int LOOKUPS_AT_ONCE = 256;

    private final Shards shards;
    private final ClusterUsers users;
    private final RecentUsers recentUsers;
    private final String address;
    private final Duration timeout;
    private final NanoClock clock;

    public SourceCluster(Shards shards, ClusterUsers users, String address, Duration timeout, NanoClock clock) {
        this.shards = shards;
        this.users = users;
        this.recentUsers = new RecentUsers(users, clock);
        this.address = address;
        this.timeout = timeout;
        this.clock = clock;
    }

    public Shards shards() {
        return shards;
    }

    public KeyspaceListing listing() {
        return new KeyspaceListing(shards, timeout, clock);
    }

    /** Whether a recorded source is a keyspace of this cluster. */
    boolean has(KeyspaceMirror.Source source) {
        return !source.getName().isEmpty() && source.getId() == KeyspaceMirrors.idOf(shards.map(), source.getName());
    }

    /**
     * Whether a keyspace follows or has followed this cluster, or another one at its address, which must not go
     * unreported.
     */
    boolean isSourceOf(KeyspaceRecord keyspace) {
        KeyspaceMirror.Source source = KeyspaceMirrors.sourceOf(keyspace);
        return has(source) || (!source.getName().isEmpty() && haveMemberInCommon(source.getAddress(), address));
    }

    static boolean haveMemberInCommon(String addresses, String others) {
        Splitter members = Splitter.on(',').trimResults();
        return !Collections.disjoint(members.splitToList(addresses), members.splitToList(others));
    }

    /** @param keyspace without fields if the name was never used */
    Head headOf(String name, KeyspaceRecord keyspace) {
        return new Head(
                KeyspaceMirror.Source.newBuilder()
                        .setAddress(address)
                        .setName(name)
                        .setId(KeyspaceMirrors.idOf(shards.map(), name))
                        .setHistory(keyspace.getId())
                        .setLineage(Lineages.of(keyspace))
                        .build(),
                keyspace.getRevision(),
                keyspace);
    }

    static RingKvException notOpen(Head head) {
        return new RingKvException(
                ErrorCode.KEYSPACE_NOT_FOUND,
                "The cluster at " + head.source().getAddress() + " has no open keyspace "
                        + head.source().getName());
    }

    /** One keyspace. Its leases keep their owners only under the same name, on which the tags of the users depend. */
    public MirrorSource keyspace(String name, String targetName) {
        return new Keyspace(shards.keyspace(name, timeout), name.equals(targetName));
    }

    static void forEach(KeyspacePager pages, Consumer<Entry> entries) {
        while (pages.hasNext()) {
            Waits.result(pages.next()).getEntriesList().forEach(entries);
        }
    }

    static long countKeys(KeyspaceCalls calls, long id, long revision) {
        KeyspacePager pages = new KeyspacePager(
                KeyspaceMessages.ZERO,
                start -> calls.read(KeyspacePager.continued(id, revision)
                        .setRange(KeyspaceReadOp.Range.newBuilder()
                                .setSpan(KeyspaceMessages.span(start, KeyspaceMessages.ZERO)))));
        long keys = 0;
        while (pages.hasNext()) {
            keys += Waits.result(pages.next()).getCount();
        }
        return keys;
    }

    private final class Keyspace implements MirrorSource {
        private final KeyspaceCalls calls;
        private final boolean keepsOwners;

        /**
         * The keyspace that the first head after {@link #disconnect} has found. Reads fail if another takes its name.
         */
        private final AtomicLong id = new AtomicLong();

        /** The epoch that the keyspace had then, which is the only one that this source fences. */
        private volatile long epoch;

        /**
         * The version of the cluster's rules at the last exact read since then; older ones may be of a former keyspace.
         */
        private OptionalLong usersVersion = OptionalLong.empty();

        private List<DeletedKeyspace> earlierLives = List.of();
        private ConfirmedKeyspace confirmation = ConfirmedKeyspace.getDefaultInstance();
        private RevisionBatch batch = new RevisionBatch(0);
        private ChangeCursor cursor = ChangeCursor.after(0);

        Keyspace(KeyspaceCalls calls, boolean keepsOwners) {
            this.calls = calls;
            this.keepsOwners = keepsOwners;
        }

        @Override
        public Head head() {
            Head head = observe();
            if (!head.isOpen()) {
                throw notOpen(head);
            }
            return head;
        }

        @Override
        public Head observe() {
            Head head = headOf(calls.name(), Waits.result(calls.describe()));
            if (head.isOpen() && id.compareAndSet(0, head.keyspace().getId())) {
                epoch = head.lineage().getEpoch();
            }
            return head;
        }

        private <T> T at(long revision, Supplier<T> read) {
            try {
                return read.get();
            } catch (RingKvException e) {
                throw e.code() == ErrorCode.HISTORY_GONE || e.code() == ErrorCode.REVISION_NOT_REACHED
                        ? DivergedException.compacted(revision)
                        : e;
            }
        }

        @Override
        public long oldestFrom(long revision) {
            return Math.max(revision, head().keyspace().getCompacted());
        }

        @Override
        public void readKeys(long revision, Consumer<Entry> keys) {
            KeyspacePager pages = KeyspacePager.ofKeys(calls::read, id.get(), revision, KeyspaceMessages.ZERO);
            while (pages.hasNext()) {
                at(revision, () -> Waits.result(pages.next())).getEntriesList().forEach(keys);
            }
        }

        @Override
        public long countKeys(long revision) {
            return at(revision, () -> SourceCluster.countKeys(calls, id.get(), revision));
        }

        @Override
        public LastDeletions deletionsAt(long revision) {
            LastDeletions deletions = new LastDeletions();
            ChangeCursor position = ChangeCursor.after(revision - 1);
            try {
                while (position.revision() < revision) {
                    KeyspacePage page = changes(position);
                    page.getChangesList().stream()
                            .map(KeyspaceChange::getEntry)
                            .filter(change -> change.getModRevision() == revision && change.getVersion() == 0)
                            .forEach(change -> deletions.add(change.getKey()));
                    position = ChangeCursor.after(page);
                }
                return deletions;
            } catch (DivergedException gone) {
                return LastDeletions.unknown();
            }
        }

        /** The keyspace must have a later revision. A page without any progress means that a sweep has to end first. */
        private KeyspacePage changes(ChangeCursor from) {
            while (true) {
                KeyspacePage page = at(
                        from.revision() + 1,
                        () -> Waits.result(calls.read(
                                from.read(KeyspaceReadOp.Changes.newBuilder().setSpan(KeyspaceMessages.ALL_KEYS))
                                        .setId(id.get()))));
                if (page.getRevision() <= from.revision()) {
                    throw DivergedException.compacted(from.revision() + 1);
                } else if (page.getChangesCount() > 0 || page.getThrough() > from.revision()) {
                    return page;
                }
                Waits.sleep(SWEEP_POLL_MILLIS);
            }
        }

        @Override
        public List<MirrorStep.Revision> revisions(long after, long wanted) {
            if (batch.taken() != after) {
                batch = new RevisionBatch(after);
                cursor = ChangeCursor.after(after);
            }
            while (batch.wantsMore(wanted)) {
                KeyspacePage page = changes(cursor);
                page.getChangesList().forEach(change -> batch.add(change.getEntry()));
                batch.endAt(page.getThrough());
                cursor = ChangeCursor.after(page);
            }
            return batch.take();
        }

        @Override
        public void disconnect() {
            batch = new RevisionBatch(0);
            id.set(0);
            usersVersion = OptionalLong.empty();
        }

        @Override
        public List<Entry> leases(LongPredicate isKnown) {
            List<Entry> leases = new ArrayList<>();
            forEach(KeyspacePager.ofLeases(calls::read, id.get(), 0), lease -> leases.add(owned(lease)));
            return leases;
        }

        @Override
        public List<Entry> lookUp(Collection<Long> leases) {
            List<Entry> found = new ArrayList<>();
            for (List<Long> some : Iterables.partition(leases, LOOKUPS_AT_ONCE)) {
                List<CompletableFuture<KeyspacePage>> pages = some.stream()
                        .map(lease -> calls.read(KeyspacePager.continued(id.get(), 0)
                                .setLease(KeyspaceReadOp.Lease.newBuilder().setId(lease))))
                        .toList();
                pages.forEach(page -> Waits.result(page).getEntriesList().forEach(lease -> found.add(owned(lease))));
            }
            return found;
        }

        private Entry owned(Entry lease) {
            return keepsOwners ? lease : KeyspaceMessages.withOwner(lease, 0);
        }

        @Override
        public AccessRules users(boolean isExact) {
            Optional<AccessRules> recent = isExact ? Optional.empty() : recentUsers.of(calls.name(), usersVersion);
            AccessRules rules = recent.orElseGet(() -> {
                AccessRules exact = Waits.result(users.read(calls.name()));
                usersVersion = OptionalLong.of(exact.getVersion());
                return exact;
            });
            earlierLives = KeyspaceRules.deleted(rules, calls.name());
            confirmation = KeyspaceRules.confirmed(rules, calls.name());
            return KeyspaceRules.of(rules, calls.name());
        }

        @Override
        public List<DeletedKeyspace> earlierLives() {
            return earlierLives;
        }

        @Override
        public ConfirmedKeyspace confirmation() {
            return confirmation;
        }

        @Override
        public List<KeyspaceAlarm> alarms() {
            return observe().alarms();
        }

        @Override
        public void raise(long fence) {
            Waits.result(calls.administer(id.get(), KeyspaceAdminOp.newBuilder().setFence(fenceOf(fence))));
        }

        private KeyspaceAdminOp.Fence.Builder fenceOf(long member) {
            return KeyspaceAdminOp.Fence.newBuilder().setMember(member).setEpoch(epoch);
        }

        @Override
        public void seal(long fence) {
            Waits.result(calls.administer(
                    id.get(),
                    KeyspaceAdminOp.newBuilder().setFence(fenceOf(fence).setSeal(true))));
        }

        @Override
        public void lift(long fence) {
            Head head = observe();
            if (head.isOpen()) {
                // The record may not show yet what an interrupted call is raising.
                KeyspaceAlarm own = KeyspaceMirrors.alarmOf(fence);
                Stream.concat(Stream.of(own), KeyspaceMirrors.matching(head.alarms(), own).stream())
                        .distinct()
                        .forEach(alarm -> Waits.result(calls.administer(
                                head.keyspace().getId(),
                                KeyspaceAdminOp.newBuilder().setDisarm(alarm))));
            }
        }
    }
}
