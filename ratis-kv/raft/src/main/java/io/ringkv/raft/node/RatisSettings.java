package io.ringkv.raft.node;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.RaftTls;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.TransferRate;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;

/**
 * All Ratis properties that RingKV sets, each with its reason. Ratis' defaults assume one group per process; with many
 * groups they cost up to 200 MB of heap, 8 MB of direct memory and 4 MB of disk per replica, and some are unsafe.
 *
 * <p>Contradictory values are rejected here, before anything starts. Ratis notices some of them only when a group is
 * opened or an entry is written, and others never.
 *
 * @param storageDirectory holds one directory per group, absolute
 * @param removedDirectory where Ratis would move groups it removes without deleting; never used by us, but its default
 *     lies in the temporary directory of the machine
 * @param host address to listen on
 * @param port port to listen on; 0 = any free one
 * @param electionTimeoutMinMillis a follower that hears nothing for this long may call an election
 * @param electionTimeoutMaxMillis upper bound of the random election timeout
 * @param entryByteLimit most bytes of an encoded log entry, header of the log included
 * @param writeBufferBytes direct memory of each replica's log writer
 * @param segmentBytes size at which a log file is closed and the next begun; only whole files are ever purged
 * @param segmentCacheBytes heap each replica may use for entries of closed log files
 * @param freeSpaceMinBytes a group is not opened with less disk space than this
 * @param snapshotBytesPerSecond most that this process sends of snapshots, to all others together
 * @param tls secures the port and the connections to other members
 */
public record RatisSettings(
        Path storageDirectory,
        Path removedDirectory,
        String host,
        int port,
        int electionTimeoutMinMillis,
        int electionTimeoutMaxMillis,
        int entryByteLimit,
        int writeBufferBytes,
        int segmentBytes,
        int segmentCacheBytes,
        long freeSpaceMinBytes,
        long snapshotBytesPerSecond,
        RaftTls tls) {
    /** Leaves a good part of a small machine's network and disk bandwidth for other work. */
    public static final long DEFAULT_SNAPSHOT_BYTES_PER_SECOND = 32L << 20;

    private static final int MIB = 1 << 20;

    /** Longest path through one RPC between members: appends and votes. */
    private static final int REQUEST_TIMEOUT_MILLIS = 3_000;

    private static final int STAGING_TIMEOUT_MILLIS = 10_000;

    /** Ratis: {@code GrpcServicesImpl.Builder#setServer} wants 1 MiB above the entry limit. */
    private static final int MESSAGE_BYTES_ABOVE_ENTRY = 4 * MIB;

    private static final int PENDING_BYTE_LIMIT = 64 * MIB;
    /** The chunk size is chosen to give this many chunks per second, within the size bounds below. */
    private static final int SNAPSHOT_PARTS_PER_SECOND = 32;

    /**
     * What a peer may have in flight on one call. Ratis turns gRPC's automatic sizing off, so this is the largest size
     * that gRPC would choose.
     */
    private static final int FLOW_CONTROL_WINDOW_BYTES = 8 * MIB;

    private static final int SNAPSHOT_PART_BYTES_MIN = 64 * 1024;
    private static final int SNAPSHOT_PART_BYTES_MAX = 4 * MIB;

    /** Length prefix and checksum around an entry (Ratis: {@code SegmentedRaftLogWorker} constructor). */
    private static final int LOG_FRAME_BYTES = 8;

    /** Bytes that Ratis adds to the bytes of a proposal: ids, term, index and field tags; in truth below 100. */
    static final int ENTRY_OVERHEAD_BYTES = 1024;

    /**
     * @throws RingKvException with {@link ErrorCode#INVALID_CONFIG_VALUE} if a value is out of bounds or two contradict
     *     each other
     */
    public RatisSettings {
        Objects.requireNonNull(host, "host");
        checkDirectory("storage directory", storageDirectory);
        checkDirectory("directory of removed groups", removedDirectory);
        check(port >= 0 && port <= 65535, "Raft port: " + port + " (expected: 0 to 65535).");
        check(
                electionTimeoutMinMillis >= 50,
                "election timeout, lower bound: " + electionTimeoutMinMillis + " ms (expected: 50 ms or more).");
        check(
                electionTimeoutMaxMillis > electionTimeoutMinMillis,
                "election timeout, upper bound: " + electionTimeoutMaxMillis + " ms (expected: above the lower bound, "
                        + electionTimeoutMinMillis + " ms).");
        check(
                electionTimeoutMaxMillis <= 60_000,
                "election timeout, upper bound: " + electionTimeoutMaxMillis + " ms (expected: 60000 ms or less).");
        check(
                entryByteLimit >= 64 * 1024 && entryByteLimit <= 48 * MIB,
                "log entry limit: " + entryByteLimit + " bytes (expected: 65536 to " + 48 * MIB + ").");
        check(
                writeBufferBytes >= entryByteLimit + LOG_FRAME_BYTES,
                "log write buffer: " + writeBufferBytes + " bytes (expected: at least the log entry limit + "
                        + LOG_FRAME_BYTES + " = " + (entryByteLimit + LOG_FRAME_BYTES) + ").");
        check(
                segmentBytes >= MIB && segmentBytes <= 256 * MIB,
                "log file size: " + segmentBytes + " bytes (expected: " + MIB + " to " + 256 * MIB + ").");
        check(
                segmentCacheBytes >= segmentBytes,
                "log cache: " + segmentCacheBytes + " bytes (expected: at least one log file, " + segmentBytes + ").");
        check(freeSpaceMinBytes >= 0, "minimum free space: " + freeSpaceMinBytes + " bytes (expected: 0 or more).");
        check(
                snapshotBytesPerSecond >= MIB,
                "snapshot transfer rate: " + snapshotBytesPerSecond + " bytes per second (expected: " + MIB
                        + " or more).");
    }

    /** The values meant for use, with everything under one directory. */
    public static RatisSettings defaults(Path storageDirectory, Path removedDirectory, String host, int port) {
        return new RatisSettings(
                storageDirectory,
                removedDirectory,
                host,
                port,
                500,
                1_000,
                4 * MIB,
                4 * MIB + 64 * 1024,
                4 * MIB,
                8 * MIB,
                64L * MIB,
                DEFAULT_SNAPSHOT_BYTES_PER_SECOND,
                RaftTls.OFF);
    }

    /** Returns a copy with other election timeouts. */
    public RatisSettings withElectionTimeoutMillis(int min, int max) {
        return with(copy -> {
            copy.electionTimeoutMinMillis = min;
            copy.electionTimeoutMaxMillis = max;
        });
    }

    /** Returns a copy with another minimum of free disk space. */
    public RatisSettings withFreeSpaceMinBytes(long bytes) {
        return with(copy -> copy.freeSpaceMinBytes = bytes);
    }

    /** Returns a copy with another rate at which snapshots are sent. */
    public RatisSettings withSnapshotBytesPerSecond(long bytes) {
        return with(copy -> copy.snapshotBytesPerSecond = bytes);
    }

    /** Returns a copy with another size of log files and of the cache for them (twice that size). */
    public RatisSettings withSegmentBytes(int bytes) {
        return with(copy -> {
            copy.segmentBytes = bytes;
            copy.segmentCacheBytes = 2 * bytes;
        });
    }

    /** Returns a copy with TLS. */
    public RatisSettings withTls(RaftTls changed) {
        return with(copy -> copy.tls = changed);
    }

    /** Most bytes of a proposal: the entry limit less what Ratis adds. */
    public int proposalByteLimit() {
        return entryByteLimit - ENTRY_OVERHEAD_BYTES;
    }

    /**
     * Creates the rate limiter for snapshots. Its waits stay well below an election timeout, so that neither the
     * receiver nor the leader that awaits its replies times out.
     */
    TransferRate newSnapshotRate() {
        return new TransferRate(NanoClock.system(), snapshotBytesPerSecond, electionTimeoutMinMillis / 4);
    }

    private long snapshotPartBytes() {
        long share = snapshotBytesPerSecond / SNAPSHOT_PARTS_PER_SECOND;
        return Math.max(SNAPSHOT_PART_BYTES_MIN, Math.min(SNAPSHOT_PART_BYTES_MAX, share));
    }

    /** The settings as Ratis takes them. */
    RaftProperties toProperties() {
        RaftProperties properties = new RaftProperties();
        entries().forEach(properties::set);
        return properties;
    }

    /** All keys and values, ordered by key. */
    Map<String, String> entries() {
        Map<String, String> all = new TreeMap<>();
        addTransport(all);
        addStorage(all);
        addElections(all);
        addLog(all);
        addSnapshots(all);
        addRequests(all);
        return Collections.unmodifiableMap(all);
    }

    private void addTransport(Map<String, String> all) {
        // The Netty transport has one blocking request at a time per follower.
        all.put(RaftConfigKeys.Rpc.TYPE_KEY, PacedGrpc.class.getName());
        all.put(RaftConfigKeys.DataStream.TYPE_KEY, "DISABLED");
        all.put(GrpcConfigKeys.Server.HOST_KEY, host);
        all.put(GrpcConfigKeys.Server.PORT_KEY, Integer.toString(port));
        all.put(GrpcConfigKeys.MESSAGE_SIZE_MAX_KEY, bytes(entryByteLimit + MESSAGE_BYTES_ABOVE_ENTRY));
        all.put(GrpcConfigKeys.FLOW_CONTROL_WINDOW_KEY, bytes(FLOW_CONTROL_WINDOW_BYTES));
        // Heartbeats must not queue behind large appends: a follower would call an election under load.
        all.put(GrpcConfigKeys.Server.HEARTBEAT_CHANNEL_KEY, "true");
        all.put(GrpcConfigKeys.Server.LEADER_OUTSTANDING_APPENDS_MAX_KEY, "8");
        all.put(GrpcConfigKeys.Server.STUB_POOL_SIZE_KEY, "1");
        // Threads for Ratis' own client protocol, which we do not use.
        all.put(GrpcConfigKeys.Server.ASYNC_REQUEST_THREAD_POOL_SIZE_KEY, "4");
        all.put(RaftServerConfigKeys.Rpc.REQUEST_TIMEOUT_KEY, millis(REQUEST_TIMEOUT_MILLIS));
        // Only calls a method we ignore; kept long so that it is not called for every pause.
        all.put(RaftServerConfigKeys.Rpc.SLOWNESS_TIMEOUT_KEY, millis(60_000));
    }

    private void addStorage(Map<String, String> all) {
        all.put(RaftServerConfigKeys.STORAGE_DIR_KEY, storageDirectory.toString());
        all.put(RaftServerConfigKeys.REMOVED_GROUPS_DIR_KEY, removedDirectory.toString());
        // Checked only when a group is opened (Ratis: RaftStorageDirectoryImpl#analyzeStorage); default 0.
        all.put(RaftServerConfigKeys.STORAGE_FREE_SPACE_MIN_KEY, bytes(freeSpaceMinBytes));
    }

    private void addElections(Map<String, String> all) {
        // 150-300 ms by default: storms under garbage collection on shared cores.
        all.put(RaftServerConfigKeys.Rpc.TIMEOUT_MIN_KEY, millis(electionTimeoutMinMillis));
        all.put(RaftServerConfigKeys.Rpc.TIMEOUT_MAX_KEY, millis(electionTimeoutMaxMillis));
        // A group that was just opened has no leader, so a short first timeout does no harm.
        all.put(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MIN_KEY, millis(electionTimeoutMinMillis / 2));
        all.put(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MAX_KEY, millis(electionTimeoutMaxMillis / 2));
        // Without it a member that was cut off comes back with a high term and deposes the leader.
        all.put(RaftServerConfigKeys.LeaderElection.PRE_VOTE_KEY, "true");
        // A leader whose process was paused for longer than an election timeout steps down (default 10 s). This is also
        // how long a leader that lost its majority waits before it starts an election (Ratis: FollowerState).
        all.put(RaftServerConfigKeys.LeaderElection.LEADER_STEP_DOWN_WAIT_TIME_KEY, millis(electionTimeoutMaxMillis));
        // 1 -> 2 voters counts as a change of a majority. We never change more than one voter ourselves, see
        // RaftDivision#changeVoters, which is the rule this setting is the crude form of.
        all.put(RaftServerConfigKeys.LeaderElection.MEMBER_MAJORITY_ADD_KEY, "true");
        // By default a pause of the process of more than 60 s closes the whole RaftServer indefinitely while the
        // process lives (Ratis: RaftServerProxy#handleJvmPause). Terms protect us; nothing is gained by that.
        all.put(RaftServerConfigKeys.CLOSE_THRESHOLD_KEY, millis(24L * 3_600_000));
        // An election timer that overslept by this does not count: it was our own pause.
        all.put(RaftServerConfigKeys.SLEEP_DEVIATION_THRESHOLD_KEY, millis(300));
        all.put(RaftServerConfigKeys.STAGING_CATCHUP_GAP_KEY, "1000");
        // Measured from the new member's last reply. It answers heartbeats while it waits for, receives and verifies a
        // snapshot (see SnapshotSender).
        all.put(
                RaftServerConfigKeys.STAGING_TIMEOUT_KEY,
                millis(Math.max(STAGING_TIMEOUT_MILLIS, 3L * electionTimeoutMaxMillis)));
    }

    private void addLog(Map<String, String> all) {
        all.put(RaftServerConfigKeys.Log.USE_MEMORY_KEY, "false");
        // An entry above this makes the leader step down (Ratis: RaftLogBase#appendImpl, leaderShouldStepDown), and the
        // next leader with the retry: the limit holds the largest legal entry, and proposals are checked against it.
        all.put(RaftServerConfigKeys.Log.Appender.BUFFER_BYTE_LIMIT_KEY, bytes(entryByteLimit));
        all.put(RaftServerConfigKeys.Log.Appender.BUFFER_ELEMENT_LIMIT_KEY, "0");
        all.put(RaftServerConfigKeys.Log.WRITE_BUFFER_SIZE_KEY, bytes(writeBufferBytes));
        all.put(RaftServerConfigKeys.Log.SEGMENT_SIZE_MAX_KEY, bytes(segmentBytes));
        all.put(RaftServerConfigKeys.Log.SEGMENT_CACHE_NUM_MAX_KEY, "2");
        all.put(RaftServerConfigKeys.Log.SEGMENT_CACHE_SIZE_MAX_KEY, bytes(segmentCacheBytes));
        // A log grows in steps of this, and the fsync after each step also writes metadata. With puts of 1 KiB, fewer
        // than 1 % of them should meet one. The default makes every replica 4 MB large.
        all.put(RaftServerConfigKeys.Log.PREALLOCATED_SIZE_KEY, bytes(256 * 1024));
        all.put(RaftServerConfigKeys.Log.QUEUE_ELEMENT_LIMIT_KEY, "4096");
        all.put(RaftServerConfigKeys.Log.QUEUE_BYTE_LIMIT_KEY, bytes(PENDING_BYTE_LIMIT));
        all.put(RaftServerConfigKeys.Log.FORCE_SYNC_NUM_KEY, "128");
        // Both acknowledge, or may acknowledge, what is not on disk (Ratis: SegmentedRaftLogWorker#asyncFlushOutStream
        // reads the last written index when the flush ends, not when it began).
        all.put(RaftServerConfigKeys.Log.UNSAFE_FLUSH_ENABLED_KEY, "false");
        all.put(RaftServerConfigKeys.Log.ASYNC_FLUSH_ENABLED_KEY, "false");
        // Chains the appends of a follower; after one that failed, all others fail until the group is reopened
        // (Ratis: ServerImplUtils.NavigableIndices#append; FollowerLogIT).
        all.put(RaftServerConfigKeys.Log.APPEND_ENTRIES_COMPOSE_ENABLED_KEY, "false");
        // Else every advance of the commit index is an entry of its own, and an fsync.
        all.put(RaftServerConfigKeys.Log.LOG_METADATA_ENABLED_KEY, "false");
        // The other policy cuts a damaged log, which is forgetting what was acknowledged.
        all.put(RaftServerConfigKeys.Log.CORRUPTION_POLICY_KEY, "EXCEPTION");
        // A leader sleeps up to this between two appends to a follower (Ratis: GrpcLogAppender).
        all.put(RaftServerConfigKeys.Log.Appender.WAIT_TIME_MIN_KEY, "0ms");
        // A follower that was away is noticed within 0.75 s. The count must never run out: after it Ratis retries
        // without any wait (Ratis: MultipleLinearRandomRetry gives NO_RETRY_ACTION, whose sleep time is zero).
        all.put(RaftServerConfigKeys.Log.Appender.RETRY_POLICY_KEY, "1ms,10, 500ms,1000000000");
        // A follower that is dead must not keep the log of all others indefinitely: it gets a snapshot.
        all.put(RaftServerConfigKeys.Log.PURGE_UPTO_SNAPSHOT_INDEX_KEY, "true");
        all.put(RaftServerConfigKeys.Log.PURGE_PRESERVATION_LOG_NUM_KEY, "128");
        // There is one purge for a snapshot at most; the default would skip those of shards with few, large entries.
        all.put(RaftServerConfigKeys.Log.PURGE_GAP_KEY, "1");
    }

    private void addSnapshots(Map<String, String> all) {
        // Ratis asks after every round of applied entries; the state machine itself decides when one is due
        // (see SnapshotPolicy), and answers -1 at no cost else.
        all.put(RaftServerConfigKeys.Snapshot.AUTO_TRIGGER_ENABLED_KEY, "true");
        all.put(RaftServerConfigKeys.Snapshot.AUTO_TRIGGER_THRESHOLD_KEY, "1");
        all.put(RaftServerConfigKeys.Snapshot.CREATION_GAP_KEY, "1");
        // The state machine closes its store cleanly instead.
        all.put(RaftServerConfigKeys.Snapshot.TRIGGER_WHEN_STOP_ENABLED_KEY, "false");
        all.put(RaftServerConfigKeys.Snapshot.TRIGGER_WHEN_REMOVE_ENABLED_KEY, "false");
        // Default -1: all files indefinitely. Two, so that a damaged newest one is survivable.
        all.put(
                RaftServerConfigKeys.Snapshot.RETENTION_FILE_NUM_KEY,
                Integer.toString(SnapshotDirectory.RETAINED_SNAPSHOTS));
        // The file itself is sent, in chunks (see SnapshotSender).
        all.put(RaftServerConfigKeys.Log.Appender.INSTALL_SNAPSHOT_ENABLED_KEY, "true");
        all.put(RaftServerConfigKeys.Log.Appender.SNAPSHOT_CHUNK_SIZE_MAX_KEY, bytes(snapshotPartBytes()));
    }

    private void addRequests(Map<String, String> all) {
        // Reads never go through Ratis: LINEARIZABLE answers stale data in 3.3.1 (Ratis: ReadIndexHeartbeats returns at
        // once for an index that was acknowledged before), and the lease is not honoured in real votes (VoteContext).
        all.put(RaftServerConfigKeys.Read.OPTION_KEY, "DEFAULT");
        all.put(RaftServerConfigKeys.Read.LEADER_LEASE_ENABLED_KEY, "false");
        // What may be pending at a leader, per group. Above it, proposals are refused before they are appended.
        all.put(RaftServerConfigKeys.Write.ELEMENT_LIMIT_KEY, "4096");
        all.put(RaftServerConfigKeys.Write.BYTE_LIMIT_KEY, bytes(PENDING_BYTE_LIMIT));
        // Our proposals never repeat a call id, so the cache only costs memory: one reply per entry until it expires.
        // Exactly-once is the state machine's business.
        all.put(RaftServerConfigKeys.RetryCache.EXPIRY_TIME_KEY, millis(2_000));
        all.put(RaftServerConfigKeys.RetryCache.STATISTICS_EXPIRY_TIME_KEY, millis(10_000));
        all.put(RaftServerConfigKeys.Notification.NO_LEADER_TIMEOUT_KEY, millis(60_000));
    }

    private static String millis(long value) {
        return value + "ms";
    }

    private static String bytes(long value) {
        return Long.toString(value);
    }

    private static void checkDirectory(String name, Path directory) {
        Objects.requireNonNull(directory, name);
        String text = directory.toString();
        // Ratis takes a comma-separated list of directories, trims them, and expands ${...}.
        check(
                directory.isAbsolute() && !text.contains(",") && !text.contains("${") && text.equals(text.strip()),
                name + ": '" + text + "' (expected: an absolute path without ',' and '${', no space at its ends).");
    }

    private static void check(boolean valid, String sentence) {
        if (!valid) {
            throw new RingKvException(ErrorCode.INVALID_CONFIG_VALUE, sentence);
        }
    }

    private RatisSettings with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new RatisSettings(
                storageDirectory,
                removedDirectory,
                host,
                port,
                copy.electionTimeoutMinMillis,
                copy.electionTimeoutMaxMillis,
                entryByteLimit,
                writeBufferBytes,
                copy.segmentBytes,
                copy.segmentCacheBytes,
                copy.freeSpaceMinBytes,
                copy.snapshotBytesPerSecond,
                copy.tls);
    }

    /** The components that a copy may change, so that callers set them by name. */
    private final class Copy {
        int electionTimeoutMinMillis = electionTimeoutMinMillis();
        int electionTimeoutMaxMillis = electionTimeoutMaxMillis();
        int segmentBytes = segmentBytes();
        int segmentCacheBytes = segmentCacheBytes();
        long freeSpaceMinBytes = freeSpaceMinBytes();
        long snapshotBytesPerSecond = snapshotBytesPerSecond();
        RaftTls tls = tls();
    }
}
