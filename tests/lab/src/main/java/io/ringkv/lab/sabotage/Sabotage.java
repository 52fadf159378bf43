package io.ringkv.lab.sabotage;

import static io.ringkv.lab.workload.WorkloadKind.BATCH;
import static io.ringkv.lab.workload.WorkloadKind.COUNTER;
import static io.ringkv.lab.workload.WorkloadKind.REGISTER;
import static io.ringkv.lab.workload.WorkloadKind.SCAN;
import static io.ringkv.lab.workload.WorkloadKind.SET;

import io.ringkv.client.RingKvClient;
import io.ringkv.lab.nemesis.Target;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.server.engine.ShardEngine;
import io.ringkv.server.main.ServerParts;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Everything that can be made wrong by name: servers or clients in which one part is wrong, for a run of the lab. */
public enum Sabotage {
    /** Reads ask nobody. */
    NO_BARRIER("a server answers reads from what it has, whoever leads", runs(REGISTER, "move", 30)) {
        @Override
        public ServerParts server(String label) {
            return WrongReads.withoutBarrier();
        }
    },
    /** Reads ask too early. */
    EARLY_ROUND("a read is confirmed by a round that began up to 5 s before the read", runs(REGISTER, "move", 30)) {
        @Override
        public ServerParts server(String label) {
            return WrongReads.withEarlierRound();
        }
    },
    /** The power must not fail. */
    NO_FSYNC(
            "a server does not wait until what it has written is on the disk",
            runs(SET, "power", 40).withTargets(Target.ALL_SERVERS)) {
        @Override
        public boolean writesThrough() {
            return false;
        }
    },
    /** Nothing is remembered of requests. */
    NO_SESSION_TABLE("a request that is sent again is applied again", runs(COUNTER, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::withoutSessionTable);
        }
    },
    /** Snapshots without sessions. */
    SNAPSHOT_WITHOUT_SESSIONS("snapshots lack the sessions of clients", runs(COUNTER, "kill", 30)) {
        @Override
        public ServerParts server(String label) {
            return snapshots(engine -> SnapshotEdit.onWriting(engine, SnapshotEdit.Contents::withoutSessions));
        }
    },
    /** Sessions do not survive a restart. */
    SESSIONS_LOST_AT_RESTART("a replica that starts again has forgotten the sessions", runs(COUNTER, "kill", 30)) {
        @Override
        public ServerParts server(String label) {
            return snapshots(engine -> SnapshotEdit.onLoading(engine, SnapshotEdit.Contents::withoutSessions));
        }
    },
    /**
     * Answers before the majority has it. A kill shows that only if it falls into the moment before an entry is sent; a leader
     * that is cut off goes on answering until it notices, and the others go on without all of that.
     */
    EARLY_ANSWER(
            "a leader answers writes before they are committed",
            runs(SET, "partition", 100).withTargets(Target.LEADER).withRate(200)) {
        @Override
        public ServerParts server(String label) {
            return new EarlyAnswers();
        }
    },
    /** Replays what it has. */
    TWICE_AFTER_RESTART("a replica that starts again applies its log twice", runs(COUNTER, "kill", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::twiceAfterOpening);
        }
    },
    /** Leaves something out. */
    SKIPPED_WRITE("one server does not apply every fiftieth write", runs(REGISTER, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return label.equals("s2") ? EntryRule.server(WrongApplying::withGaps) : ServerParts.STANDARD;
        }
    },
    /** Snapshots say more than they hold. */
    SNAPSHOT_BEHIND(
            "a snapshot holds an earlier state than it says",
            runs(REGISTER, "kill", 30).withKeys(100)) {
        @Override
        public ServerParts server(String label) {
            return snapshotsWith(SnapshotEdit::oneBehind);
        }
    },
    /** Conditions that are not looked at. */
    CAS_WITHOUT_REVISION(
            "a change that expects a revision is made whatever the revision is", runs(REGISTER, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::withoutRevisionCheck);
        }
    },
    /** Scans with a hole. */
    SKIPPED_PAGE("a scan leaves out the second page of a shard", runs(SCAN, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingEngines.server(WrongReads::withoutSecondPage);
        }
    },
    /** The dead return. */
    DELETED_RETURNS(
            "a snapshot keeps what was deleted since the one before",
            runs(REGISTER, "kill", 30).withKeys(100)) {
        @Override
        public ServerParts server(String label) {
            return snapshotsWith(SnapshotEdit::overTheFormer);
        }
    },
    /** Time of day decides. */
    CLOCK_IN_APPLY("a replica does not apply writes that are a second old by its clock", runs(REGISTER, "kill", 30)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::withOwnClock);
        }
    },
    /** Each replica in its own order. */
    HASH_ORDER(
            "each replica applies the writes of an entry in another order",
            runs(REGISTER, "none", 15).withKeys(10)) {
        @Override
        public ServerParts server(String label) {
            return ForwardingEngines.server(HashOrder::new);
        }
    },
    /** Half of it. */
    HALF_BATCH("a batch ends after its first half", runs(BATCH, "none", 10)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::halfBatches);
        }
    },
    /** Each replica forgets when it thinks fit. */
    OWN_EXPIRY(
            "each replica forgets idle sessions by its own clock",
            runs(COUNTER, "none", 20).withRate(40)) {
        @Override
        public ServerParts server(String label) {
            return EntryRule.server(WrongApplying::withOwnExpiry);
        }
    },
    /** A client that counts twice. */
    INCREMENT_AGAIN("a client sends an increment without an answer again as a new one", runs(COUNTER, "kill", 20)) {
        @Override
        public RingKvClient client(RingKvClient client) {
            return WrongRetries.asNew(client);
        }
    },
    /** A client that is too sure. */
    DOUBT_AS_REFUSAL("a client takes a write without an answer for refused", runs(SET, "kill", 20)) {
        @Override
        public RingKvClient client(RingKvClient client) {
            return WrongRetries.asRefused(client);
        }
    },
    /** Late instructions change voters. */
    NO_FENCE("a leader changes its voters by an instruction that was undone", moves("late")) {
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
    /** A replica that forgot what it promised. */
    NO_TERM_FLOOR("a new replica obeys a leader of any term", moves("late")) {
        @Override
        public ServerParts server(String label) {
            return WrongVoters.withoutTermFloor();
        }
    },
    /** A late instruction to delete. */
    LATE_DELETION("a replica is deleted by an instruction that is older than the replica", moves("late")) {
        @Override
        public ServerParts server(String label) {
            return WrongVoters.withLateDeletion();
        }
    },
    /** A manager that lives in the past. */
    OLD_SHARD_MAP("a replica is deleted because an old shard map does not have it", moves("move")) {
        @Override
        public ServerParts server(String label) {
            return WrongVoters.withOldShardMap(label);
        }
    };

    private static final Map<String, String> FREQUENT_SNAPSHOTS = Map.of("snapshot.entries", "100");

    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // a record of values
    private final StandardRun run;

    Sabotage(String description, StandardRun run) {
        this.description = description;
        this.run = run;
    }

    private static StandardRun runs(WorkloadKind workload, String nemesis, int seconds) {
        return StandardRun.of(workload, nemesis, seconds);
    }

    /** Replicas need a server to move to, and get there sooner under little load. The run ends when it has seen enough. */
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

    /** What is wrong, for people. */
    public String description() {
        return description;
    }

    /** The run that sees it. */
    public StandardRun run() {
        return run;
    }

    /** The parts of a server of the sabotaged build. */
    public ServerParts server(String label) {
        return ServerParts.STANDARD;
    }

    /** Whether its servers write through to their disks. If not, these have to be disks whose power can fail. */
    public boolean writesThrough() {
        return true;
    }

    /** Settings of its servers. */
    public Map<String, String> settings() {
        return FREQUENT_SNAPSHOTS;
    }

    /** A client of the sabotaged build. */
    public RingKvClient client(RingKvClient client) {
        return client;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
