package io.ringkv.etcd.mirror;

import com.google.common.collect.Iterables;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.operation.ChangeCursor;
import io.ringkv.client.operation.KeyspaceCalls;
import io.ringkv.client.operation.KeyspacePager;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.mirror.MirrorSource.Head;
import io.ringkv.etcd.snapshot.LastDeletions;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.support.KeyspaceRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Another cluster whose keyspaces are mirrored. It holds no connection or thread for a keyspace. Thread-safe. */
public final class SourceCluster {
    private static final long SWEEP_POLL_MILLIS = 100;
    private static final int LOOKUPS_AT_ONCE = 256;

    private final RingKvClient client;
    private final Shards shards;
    private final String address;
    private final Duration timeout;
    private AccessRules rules = AccessRules.getDefaultInstance();
    private Map<String, AccessRules> rulesByKeyspace = Map.of();
    private final RepeatedTask rulesRefresh;

    public SourceCluster(RingKvClient client, String address, Duration timeout, NanoClock clock) {
        this.client = client;
        this.shards = Shards.of(client);
        this.address = address;
        this.timeout = timeout;
        this.rulesRefresh = new RepeatedTask(clock);
    }

    /** The open keyspaces, by name, with one request to each shard. */
    public Map<String, Head> heads() {
        return KeyspaceCopy.list(shards, timeout).stream()
                .filter(keyspace -> keyspace.getState() == KeyspaceRecord.State.OPEN)
                .collect(Collectors.toMap(KeyspaceRecord::getName, this::headOf));
    }

    private Head headOf(KeyspaceRecord keyspace) {
        return new Head(
                KeyspaceMirror.Source.newBuilder()
                        .setAddress(address)
                        .setName(keyspace.getName())
                        .setId(MirrorSource.idOf(shards.map(), keyspace.getName()))
                        .setHistory(keyspace.getId())
                        .build(),
                keyspace.getRevision(),
                keyspace);
    }

    /** One keyspace. Its leases keep their owners only under the same name, on which the tags of the users depend. */
    public MirrorSource keyspace(String name, String targetName) {
        return new Keyspace(shards.keyspace(name, timeout), name.equals(targetName));
    }

    /** The rules of a cluster with their hashes, which may leave out those of other keyspaces. */
    static AccessRules rules(RingKvClient client, String keyspace, Duration timeout) {
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.newBuilder().setWithHashes(true).setKeyspace(keyspace))
                .build();
        return Waits.result(client.admin().ask(question, timeout)).getAccess().getRules();
    }

    /** All keyspaces share one read of the rules. */
    private synchronized AccessRules recentUsers(String keyspace) {
        rulesRefresh.runIfDue(() -> {
            if (rulesByKeyspace.isEmpty() || rules(client, keyspace, timeout).getVersion() != rules.getVersion()) {
                rules = shards.users(timeout);
                rulesByKeyspace = KeyspaceRules.parts(rules);
            }
        });
        return KeyspaceRules.of(
                rulesByKeyspace.getOrDefault(keyspace, AccessRules.getDefaultInstance()).toBuilder()
                        .setEnabled(rules.getEnabled())
                        .build(),
                keyspace);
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

        /** The keyspace that the first head after {@link #disconnect} has found. Reads fail if another takes its name. */
        private final AtomicLong id = new AtomicLong();

        private RevisionBatch batch = new RevisionBatch(0);
        private ChangeCursor cursor = ChangeCursor.after(0);

        Keyspace(KeyspaceCalls calls, boolean keepsOwners) {
            this.calls = calls;
            this.keepsOwners = keepsOwners;
        }

        @Override
        public Head head() {
            KeyspaceRecord keyspace = Waits.result(calls.describe());
            if (keyspace.getState() != KeyspaceRecord.State.OPEN) {
                throw new RingKvException(
                        ErrorCode.KEYSPACE_NOT_FOUND,
                        "The cluster at " + address + " has no open keyspace " + calls.name());
            }
            id.compareAndSet(0, keyspace.getId());
            return headOf(keyspace);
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
            return isExact
                    ? KeyspaceRules.of(rules(client, calls.name(), timeout), calls.name())
                    : recentUsers(calls.name());
        }

        @Override
        public List<KeyspaceAlarm> alarms() {
            return head().keyspace().getAlarmsList();
        }

        @Override
        public void raise(long fence) {
            if (shards.map().activeLevel() < FeatureLevel.MIRRORS) {
                throw RingKvException.builder(ErrorCode.OPERATION_UNSUPPORTED)
                        .sentence("A fence needs feature level " + FeatureLevel.MIRRORS + " in the source")
                        .advice("Run ringkv cluster upgrade there")
                        .build();
            }
            Waits.result(calls.administer(id.get(), KeyspaceAdminOp.newBuilder().setRaise(alarmOf(fence))));
        }

        @Override
        public void lift(long fence) {
            Waits.result(calls.administer(
                    head().keyspace().getId(), KeyspaceAdminOp.newBuilder().setDisarm(alarmOf(fence))));
        }

        private static KeyspaceAlarm alarmOf(long fence) {
            return KeyspaceAlarm.newBuilder().setMember(fence).setCorrupt(true).build();
        }
    }
}
