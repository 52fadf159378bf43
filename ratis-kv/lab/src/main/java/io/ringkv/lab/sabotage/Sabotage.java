package io.ringkv.lab.sabotage;

import static io.ringkv.lab.workload.WorkloadKind.APPEND;
import static io.ringkv.lab.workload.WorkloadKind.BANK;
import static io.ringkv.lab.workload.WorkloadKind.BATCH;
import static io.ringkv.lab.workload.WorkloadKind.COUNTER;
import static io.ringkv.lab.workload.WorkloadKind.LOCK;
import static io.ringkv.lab.workload.WorkloadKind.REGISTER;
import static io.ringkv.lab.workload.WorkloadKind.SCAN;
import static io.ringkv.lab.workload.WorkloadKind.SET;
import static io.ringkv.lab.workload.WorkloadKind.WATCH;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.lab.sabotage.hook.ForwardingEngines;
import io.ringkv.lab.sabotage.hook.ForwardingReader;
import io.ringkv.lab.sabotage.hook.SnapshotEdit;
import io.ringkv.lab.schedule.Target;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.server.main.ServerParts;
import io.ringkv.store.engine.ShardEngine;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The deliberate bugs that {@code --sabotage} can enable in servers or clients, to verify that the lab detects them.
 */
public enum Sabotage {
    /** Reads skip the read barrier. */
    NO_BARRIER(
            "a server serves reads from its local state without confirming that it is the leader",
            runs(REGISTER, "move", 30)) {
        @Override
        public ServerParts server(String label) {
            return WrongReads.withoutBarrier();
        }
    },
    /** Reads reuse an old leadership check. */
    EARLY_ROUND(
            "a read is confirmed by a leadership check that began up to 5 s before the read",
            runs(REGISTER, "move", 30)) {
        @Override
        public ServerParts server(String label) {
            return WrongReads.withEarlierRound();
        }
    },
    /** A cached value survives the deletion and re-creation of its key. */
    CACHE_BY_VERSION(
            "a cached value is validated by the key's version instead of its revision",
            runs(WorkloadKind.CACHED, "none", 30)) {
        @Override
        public ServerParts server(String label) {
            return WrongValidation.byVersion();
        }
    },
    /** A replica that is behind confirms a cached value. */
    CACHE_BEFORE_BARRIER("a cached value is validated before the read barrier", runs(WorkloadKind.CACHED, "none", 30)) {
        @Override
        public RingKvClient client(RingKvClient client) {
            return WrongValidation.beforeBarrier(client);
        }
    },
    /** Writes are not durable. */
    NO_FSYNC(
            "a server does not fsync what it has written",
            runs(SET, "power", 40).withTargets(Target.ALL_SERVERS)) {
        @Override
        public boolean fsyncs() {
            return false;
        }
    },
    /** Requests are not deduplicated. */
    NO_SESSION_TABLE("a retried request is applied again", runs(COUNTER, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::withoutSessionTable);
        }
    },
    /** Snapshots without sessions. */
    SNAPSHOT_WITHOUT_SESSIONS("snapshots do not contain the client sessions", killsAfterSnapshots(COUNTER)) {
        @Override
        public ServerParts server(String label) {
            return snapshots(engine -> SnapshotEdit.onWriting(engine, SnapshotEdit.Contents::withoutSessions));
        }
    },
    /** Sessions do not survive a restart. */
    SESSIONS_LOST_AT_RESTART("a restarted replica has lost the client sessions", runs(COUNTER, "kill", 30)) {
        @Override
        public ServerParts server(String label) {
            return snapshots(engine -> SnapshotEdit.onLoading(engine, SnapshotEdit.Contents::withoutSessions));
        }
    },
    /**
     * Acknowledges before a majority has the entry. A kill exposes this only if it hits the moment before an entry is
     * sent. A partitioned leader keeps acknowledging until it notices, and the others continue without those writes.
     */
    EARLY_ANSWER(
            "a leader acknowledges writes before they are committed",
            runs(SET, "partition", 100).withTargets(Target.LEADER).withRate(200)) {
        @Override
        public ServerParts server(String label) {
            return new EarlyAnswers();
        }
    },
    /** The log is replayed twice. */
    TWICE_AFTER_RESTART("a restarted replica applies its log twice", runs(COUNTER, "kill", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::twiceAfterOpening);
        }
    },
    /** One replica skips writes. */
    SKIPPED_WRITE("one server skips every fiftieth write", runs(REGISTER, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return label.equals("s2") ? EntryRule.server(WrongApplying::withGaps) : ServerParts.STANDARD;
        }
    },
    /** Snapshots are stale. */
    SNAPSHOT_BEHIND(
            "a snapshot contains an older state than its index says",
            killsAfterSnapshots(REGISTER).withKeys(100)) {
        @Override
        public ServerParts server(String label) {
            return snapshotsWith(SnapshotEdit::oneBehind);
        }
    },
    /** Expected revisions are ignored. */
    CAS_WITHOUT_REVISION(
            "a write that expects a revision is applied whatever the revision is", runs(REGISTER, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::withoutRevisionCheck);
        }
    },
    /** Scans with a hole. */
    SKIPPED_PAGE("a scan skips the second page of a shard", runs(SCAN, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(WrongReads::withoutSecondPage);
        }
    },
    /** Deleted keys reappear. */
    DELETED_RETURNS(
            "a snapshot keeps the keys that were deleted since the previous one",
            killsAfterSnapshots(REGISTER).withKeys(100)) {
        @Override
        public ServerParts server(String label) {
            return snapshotsWith(SnapshotEdit::overTheFormer);
        }
    },
    /** Applying depends on the wall clock. */
    CLOCK_IN_APPLY(
            "a replica skips writes that are more than a second old by its own clock", runs(REGISTER, "kill", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::withOwnClock);
        }
    },
    /** Each replica in its own order. */
    HASH_ORDER(
            "each replica applies the writes of an entry in a different order",
            runs(REGISTER, "none", 15).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingEngines.server(HashOrder::new);
        }
    },
    /** Batches are not atomic. */
    HALF_BATCH("only the first half of a batch is applied", runs(BATCH, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::halfBatches);
        }
    },
    /** Session expiry is not deterministic. */
    OWN_EXPIRY(
            "each replica expires idle sessions by its own clock",
            runs(COUNTER, "none", 20).withRate(40)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::withOwnExpiry);
        }
    },
    /** A client that counts twice. */
    INCREMENT_AGAIN("a client retries an unanswered increment as a new request", runs(COUNTER, "kill", 20)) {
        @Override
        public RingKvClient client(RingKvClient client) {
            return WrongRetries.asNew(client);
        }
    },
    /** A client that reports an unknown outcome as a failure. */
    DOUBT_AS_REFUSAL("a client reports an unanswered write as refused", runs(SET, "kill", 20)) {
        @Override
        public RingKvClient client(RingKvClient client) {
            return WrongRetries.asRefused(client);
        }
    },
    /** Cursors are ignored. */
    RESUME_FROM_NOW("a watch that restarts from a cursor begins at the present instead", runs(WATCH, "none", 20)) {
        @Override
        public RingKvClient client(RingKvClient client) {
            return WrongWatches.resumingFromNow(client);
        }
    },
    /** A cursor covers events that were not delivered. */
    CURSOR_AHEAD("a watch's cursor advances before its events are delivered", runs(WATCH, "none", 20)) {
        @Override
        public RingKvClient client(RingKvClient client) {
            return WrongWatches.withCursorAhead(client);
        }
    },
    /** Watchers miss expiries. */
    SILENT_EXPIRY("a key expires without an event", runs(WATCH, "none", 20)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(WrongWatches::withoutExpiryEvents);
        }
    },
    /** Applying trusts the leader about deadlines. */
    UNCHECKED_EXPIRY("a key that was due is deleted although it has been overwritten since", runs(WATCH, "none", 20)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongExpiry::withoutDeadlineCheck);
        }
    },
    /** An unreachable lease counts as ended. */
    SILENCE_AS_END(
            "a leader deletes the keys of a lease whose shard does not answer",
            runs(LOCK, "pause", 40).withTargets(Target.LEADER)) {
        @Override
        public ServerParts server(String label) {
            return WrongExpiry.withSilenceAsEnd();
        }
    },
    /** Fencing tokens are not compared. */
    GUARD_IGNORED("a guarded write is applied whatever its fencing token is", runs(LOCK, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongLocks::withoutGuards);
        }
    },
    /** Fencing tokens start again with each holder. */
    TOKEN_FROM_VERSION(
            "a fencing token is the version of the lock's key instead of its revision", runs(LOCK, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingEngines.server(WrongLocks::withVersionAsToken);
        }
    },
    /** Kubernetes would lose updates. */
    ETCD_COMPARE_IGNORED(
            "a transaction in a keyspace is applied whatever revision it compares",
            runs(WorkloadKind.ETCD, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongKeyspaces::withoutRevisionCompares);
        }
    },
    /** Watchers of a keyspace miss the end of a lease. */
    ETCD_SILENT_EXPIRY(
            "a lease in a keyspace deletes its keys without an event",
            runs(WorkloadKind.ETCD, "none", 20).withRate(500)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(real -> WrongWatches.changingResults(real, WrongKeyspaces::withoutExpiries));
        }
    },
    /** Write skew. */
    UNLOCKED_READS(
            "a transaction validates its reads without locking them",
            runs(APPEND, "none", 20).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.readingServer(WrongIsolation::withUnlockedReads);
        }
    },
    /** Shared locks stop only transactions. */
    WRITE_PAST_LOCK(
            "a plain write ignores the shared locks that a client of release 0.2 takes for reading",
            runs(BANK, "none", 20).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongIsolation::withWritesPastSharedLocks);
        }
    },
    /** Gets miss acknowledged commits. */
    GET_PAST_LOCK(
            "a get does not wait for a locked key", runs(APPEND, "none", 15).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(WrongIsolation::withGetsPastLocks);
        }
    },
    /** Multi-gets see half a transaction. */
    MULTI_GET_PAST_LOCK(
            "a multi-get does not wait for locked keys",
            runs(APPEND, "none", 15).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(WrongIsolation::withMultiGetsPastLocks);
        }
    },
    /** Multi-gets miss an acknowledged commit behind another lock. */
    MULTI_GET_WAITS_ONCE(
            "a multi-get waits only for the first lock that it meets",
            runs(APPEND, "none", 20).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(WrongIsolation::withMultiGetsWaitingOnce);
        }
    },
    /** Scans miss acknowledged commits. */
    SCAN_PAST_LOCK(
            "a scan does not wait for locked keys", runs(APPEND, "none", 20).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(WrongIsolation::withScansPastLocks);
        }
    },
    /** Absent keys are not validated. */
    UNSEEN_DELETION(
            "a read-only transaction misses that an absent key was created and deleted again",
            runs(BANK, "none", 20).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(WrongIsolation::withUnseenDeletions);
        }
    },
    /** A resent TXN commits without its parts. */
    TXN_IN_ANY_SESSION(
            "the home accepts a TXN under another sequence number than its parts name", runs(BANK, "none", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongCommits::withAnySession);
        }
    },
    /** No commit records. */
    EARLY_FORGET("the home forgets a transaction before its parts are committed", runs(BANK, "none", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongCommits::withEarlyForget);
        }
    },
    /** A part is committed twice. */
    ANY_PREPARE_ID("COMMIT also commits the part that a late copy of PREPARE has made", runs(BANK, "none", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.readingServer(WrongCommits::withAnyPrepareId);
        }
    },
    /** A late TXN commits after its parts were aborted. */
    DECIDE_AS_READ("the home answers \"abort\" without refusing the TXN from then on", runs(BANK, "none", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.readingServer(WrongCommits::withDecideAsRead);
        }
    },
    /** A client that decides by itself. */
    ABORT_IN_DOUBT(
            "a client aborts the parts of a transaction whose outcome it does not know", runs(BANK, "none", 30)) {
        @Override
        public RingKvClient client(RingKvClient client) {
            return WrongCommits.abortingInDoubt(client);
        }
    },
    /** Snapshots without parts. Each move takes and installs a snapshot, however short the log is. */
    SNAPSHOT_WITHOUT_PARTS(
            "snapshots do not contain the prepared parts of transactions",
            runs(BANK, "move", 120).withServers(4).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return snapshots(engine -> SnapshotEdit.onWriting(engine, SnapshotEdit.Contents::withoutParts));
        }
    },
    /** A split does not wait for transactions. */
    SPLIT_WITH_PARTS("a shard splits although transactions are prepared on it", runs(BANK, "split", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.readingServer(WrongSplits::withoutDraining);
        }
    },
    /** A child without its parent's data. */
    EMPTY_CHILD("the child of a split is created as an empty shard", runs(SET, "split", 10)) {
        @Override
        public ServerParts server(String label) {
            return WrongSplits.withEmptyChild();
        }
    },
    /** The first replicas of a child differ. */
    OVERTAKEN_COPY(
            "one server's copy for a child lacks keys that a purge has deleted meanwhile", runs(SET, "split", 10)) {
        @Override
        public ServerParts server(String label) {
            return label.equals("s2") ? ForwardingReader.server(WrongSplits::withOvertakenCopy) : ServerParts.STANDARD;
        }
    },
    /** Revisions go back. */
    CHILD_FROM_ZERO("the child of a split counts its revisions from 0", runs(LOCK, "split", 30)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingEngines.server(WrongSplits::withChildFromZero);
        }
    },
    /** Scans miss a child. */
    SCAN_WITHOUT_EPOCH("a shard that has split answers a scan that was planned before", runs(SCAN, "split", 30)) {
        @Override
        public ServerParts server(String label) {
            return WrongSplits.withoutEpochCheck();
        }
    },
    /** Watches miss a child's first changes. */
    RANGE_ONLY_AT_START("a shard checks the range of a watch only when it starts", runs(WATCH, "split", 60)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingReader.server(WrongSplits::withoutRangeCheckOfPages);
        }
    },
    /** Late instructions change voters. */
    NO_FENCE("a leader changes its voters on an instruction whose operation was undone", moves("late")) {
        @Override
        public ServerParts server(String label) {
            return WrongVoters.withoutFence();
        }
    },
    /** Two sets of voters without a common majority. */
    TWO_VOTERS_AT_ONCE("a leader changes two voters in one step", moves("move")) {
        @Override
        public ServerParts server(String label) {
            return WrongVoters.withTwoAtOnce();
        }
    },
    /** A recreated replica forgets the terms that it has seen. */
    NO_TERM_FLOOR("a new replica obeys a leader of any term", moves("late")) {
        @Override
        public ServerParts server(String label) {
            return WrongVoters.withoutTermFloor();
        }
    },
    /** A late instruction to delete. */
    LATE_DELETION("a replica is deleted on an instruction that is older than the replica", moves("late")) {
        @Override
        public ServerParts server(String label) {
            return WrongVoters.withLateDeletion();
        }
    },
    /** Deletion by an outdated shard map. */
    OLD_SHARD_MAP("a replica is deleted because an outdated shard map does not list it", moves("move")) {
        @Override
        public ServerParts server(String label) {
            return WrongVoters.withOldShardMap(label);
        }
    },

    // Scans in transactions, their claims, and the snapshots of readers.
    SPAN_WITHOUT_COUNT(
            "a commit does not count the keys of a scanned range",
            ranges(),
            WrongSpans.server(WrongSpans::acceptAnyCount)),
    EMPTY_SPAN_SKIPPED(
            "a commit leaves out the shards on which a scan found nothing",
            ranges(),
            WrongSpans.server(WrongSpans::skipEmpty)),
    SPAN_ONLY_COUNTED(
            "a commit counts the scanned keys without checking each",
            ranges(),
            WrongSpans.server(WrongSpans::checkOnlyTheCount)),
    UNLOCKED_SPAN("a prepared part does not lock its ranges", ranges(), WrongSpans.server(WrongSpans::leaveUnlocked)),
    PREPARED_INSERT_IGNORED(
            "a commit ignores the prepared inserts in a scanned range",
            ranges(),
            WrongSpans.server(WrongSpans::ignorePreparedWrites)),
    SPAN_ENDS_EARLY(
            "a range is checked only up to the last key found", ranges(), WrongSpans.server(WrongSpans::endAtLastKey)),
    SPAN_WITHOUT_TOKENS(
            "a shard that has split checks a range for its child too",
            runs(WorkloadKind.RANGES, "split", 40),
            WrongSpans.server(WrongSpans::assumeOwnTokens)),
    UNCLAIMED_SPAN(
            "a transaction does not claim the range that it changes",
            runs(WorkloadKind.QUEUES, "none", 20),
            WrongReaders.withoutSpanClaims(true)),
    SPANS_OVERTAKE(
            "later scans overtake a write that waits for their range",
            runs(WorkloadKind.QUEUES, "none", 20),
            WrongReaders.withOvertakenWrites()),
    UNCLAIMED_READER(
            "a snapshot or other reader does not claim its range",
            runs(WorkloadKind.QUEUES, "none", 20),
            WrongReaders.withoutSpanClaims(false)),
    NO_CONFIRMATION("a reader's snapshot does not confirm its revisions", ranges(), WrongReaders.withoutConfirming()),
    EARLY_CONFIRMATION(
            "a shard confirms its revision before all have answered", ranges(), WrongReaders.confirmingEarly()),
    CONFIRMATION_PAST_PARTS(
            "a shard confirms its revision without waiting for parts", ranges(), WrongReaders.confirmingPastParts()),
    CONFIRMATION_BY_STATE(
            "a shard confirms its revision by comparing states", ranges(), WrongReaders.comparingStates()),
    UNCONFIRMED_CHILD(
            "after a split, only the parent confirms a revision",
            runs(WorkloadKind.RANGES, "split", 40),
            WrongReaders.confirmingOnlyAtTheParent()),
    CURRENT_PAGE("a page of a reader's snapshot has the present state", ranges(), WrongReaders.readingThePresent()),
    PIN_IGNORED("a shard with a short history ignores a reader's pin", ranges(), WrongReaders.ignoringPins()),

    // The cuts of a continuous backup.
    POINT_WITHOUT_PAUSE(
            "a point takes the revisions of the shards without a pause",
            runs(APPEND, "none", 60).withArchive(),
            WrongCuts.withoutPause()),
    POINT_WITHOUT_DRAIN(
            "a point takes a shard's revision while it has prepared parts",
            runs(BANK, "none", 60).withArchive(),
            WrongCuts.withoutDraining());

    private static final Map<String, String> FREQUENT_SNAPSHOTS = Map.of("snapshot.entries", "100");

    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // a record of values
    private final StandardRun run;

    @SuppressWarnings("ImmutableEnumChecker") // only those of a process's one sabotage are used
    private final ServerParts parts;

    @SuppressWarnings("ImmutableEnumChecker")
    private final ShardCalls.@Nullable Interceptor interceptor;

    Sabotage(String description, StandardRun run) {
        this(description, run, ServerParts.STANDARD, null);
    }

    Sabotage(String description, StandardRun run, ServerParts parts) {
        this(description, run, parts, null);
    }

    Sabotage(String description, StandardRun run, ShardCalls.Interceptor interceptor) {
        this(description, run, ServerParts.STANDARD, interceptor);
    }

    Sabotage(String description, StandardRun run, ServerParts parts, ShardCalls.@Nullable Interceptor interceptor) {
        this.parts = parts;
        this.interceptor = interceptor;
        this.description = description;
        this.run = run;
    }

    private static StandardRun runs(WorkloadKind workload, String nemesis, int seconds) {
        return StandardRun.of(workload, nemesis, seconds);
    }

    /** The provoked orders find these bugs, and come round sooner under little load. */
    private static StandardRun ranges() {
        return runs(WorkloadKind.RANGES, "none", 30).withRate(60);
    }

    /**
     * The first kill can come before any snapshot, and on a slow machine its restart can take a minute. The run ends
     * once replicas differ.
     */
    private static StandardRun killsAfterSnapshots(WorkloadKind workload) {
        return runs(workload, "kill", 180);
    }

    /**
     * Replicas need a server to move to, and get there sooner under little load. The run ends when it has seen enough.
     */
    private static StandardRun moves(String nemesis) {
        return runs(REGISTER, nemesis, 240).withServers(4).withRate(20);
    }

    private static ServerParts snapshots(UnaryOperator<ShardEngine> around) {
        return ForwardingEngines.server(around);
    }

    private static ServerParts snapshotsWith(Supplier<UnaryOperator<SnapshotEdit.Contents>> change) {
        return ForwardingEngines.server(engine -> SnapshotEdit.onWriting(engine, change.get()));
    }

    /** The sabotage of this name, or null. */
    public static @Nullable Sabotage named(String name) {
        return Stream.of(values())
                .filter(sabotage -> sabotage.toString().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** A human-readable description of the bug. */
    public String description() {
        return description;
    }

    /** The run that detects it. */
    public StandardRun run() {
        return run;
    }

    /** The parts of a server of the sabotaged build. */
    public ServerParts server(String label) {
        return parts;
    }

    /** Whether its servers fsync. If not, the run needs disks whose power can be cut. */
    public boolean fsyncs() {
        return true;
    }

    /** Settings of its servers. */
    public Map<String, String> settings() {
        return FREQUENT_SNAPSHOTS;
    }

    /** A client of the sabotaged build. */
    public RingKvClient client(RingKvClient client) {
        return interceptor == null ? client : ShardCalls.intercepted(client, interceptor);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
