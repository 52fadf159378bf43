package io.ringkv.common.error;

import static io.ringkv.common.error.Effect.NOT_APPLIED;
import static io.ringkv.common.error.ExitCode.CONFIG;
import static io.ringkv.common.error.ExitCode.IO;
import static io.ringkv.common.error.ExitCode.LIMIT;
import static io.ringkv.common.error.ExitCode.SAFETY;

import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All error codes of RingKV. A code's number never changes, and its hundreds determine its {@link ErrorFamily}. The
 * number 0, {@link #OK}, means success in results that carry a code.
 *
 * <p>Each code has a description and advice; {@code docs/reference/errors.md} is generated from this enum.
 */
public enum ErrorCode {
    OK(0, "Success.", "No action is needed."),

    INVALID_ARGUMENT(100, "The request has an invalid argument.", "Correct the argument and try again."),
    KEY_EMPTY(101, "The key is empty.", "Use a key of 1 to 4096 bytes."),
    KEY_TOO_LARGE(102, LIMIT, "The key is longer than 4096 bytes.", "Use a shorter key, such as a hash of it."),
    VALUE_TOO_LARGE(103, LIMIT, "The value is larger than 1 MiB.", "Split the value across several keys."),
    BATCH_EMPTY(104, "The batch has no operations.", "Add at least one operation."),
    BATCH_TOO_MANY_KEYS(105, LIMIT, "The batch has more than 128 operations.", "Send several smaller batches."),
    BATCH_TOO_LARGE(106, LIMIT, "The keys and values of the batch exceed 2 MiB.", "Send several smaller batches."),
    BATCH_SPANS_SHARDS(
            107,
            "The keys of the batch belong to more than one shard.",
            "Give the keys a common hash tag, such as {user1}, or use a transaction: ringkv txn, or transact in Java."),
    MALFORMED_FRAME(
            108,
            "The data received is not a valid protocol message.",
            "Check the port number and the client's version."),
    FRAME_TOO_LARGE(109, LIMIT, "A message exceeds the receiver's size limit.", "Send smaller messages."),
    PROTOCOL_UNSUPPORTED(
            110, "The client and the server have no protocol version in common.", "Upgrade the older of the two."),
    OPERATION_UNSUPPORTED(
            111,
            "The receiver does not support or accept this type of operation.",
            "Check that the client and server versions are compatible."),
    SEQUENCE_OUT_OF_WINDOW(
            112,
            "The sequence number is 1024 or more above the session's floor (its oldest outstanding write).",
            "Wait for earlier writes to complete, or raise the floor."),
    SCAN_LIMIT_INVALID(113, LIMIT, "The page size of the scan is out of range.", "Request 1 to 1000 entries per page."),
    TIMEOUT_INVALID(115, "The request timeout is out of range.", "Use a timeout from 1 ms to 5 min."),
    ADDRESS_INVALID(116, "An address does not have the form HOST:PORT.", "Use HOST:PORT, such as localhost:7400."),
    UNKNOWN_FLAG(117, "The command does not have this flag.", "See the command's --help."),
    UNKNOWN_CONFIG_KEY(118, CONFIG, "The configuration has an unknown key.", "Correct the key or remove it."),
    INVALID_CONFIG_VALUE(119, CONFIG, "A configuration value is invalid.", "Use a value of the expected form."),
    CONFIG_FILE_UNREADABLE(
            120, CONFIG, "The configuration file cannot be read.", "Check its path, permissions and syntax."),
    WRONG_JDK(121, CONFIG, "The Java runtime is too old.", "Use Java 25 or newer; check JAVA_HOME."),
    INPUT_MALFORMED(122, "The input has a malformed record.", "Correct the record and try again."),
    SESSION_TOKEN_INVALID(
            123,
            "The session token is malformed or belongs to another cluster.",
            "Start with a new, empty session file."),
    TXN_TOO_LARGE(
            124,
            LIMIT,
            "The transaction has more than 20 000 operations, 64 scans, 64 shards or 2 MiB, or uses 256 MiB of the values on one shard, or replaces 32 MiB there after a scan.",
            "Use several smaller transactions."),
    TTL_INVALID(
            125, "The time to live is out of range.", "Use 1 ms to 8900 years for a key, and 5 s to 1 h for a lease."),
    CURSOR_INVALID(
            126,
            "The watch cursor or snapshot id is malformed, or belongs to another cluster or key.",
            "Start the watch without a cursor."),
    TLS_FILE_INVALID(
            130,
            CONFIG,
            "A certificate, private key or CA file cannot be used.",
            "Correct the file; ringkv init creates valid ones."),
    BACKUP_INCOMPLETE(
            145,
            IO,
            "A file of the backup is missing. Without a manifest, the backup was never finished.",
            "Copy the whole directory again, or use another backup."),
    BACKUP_DAMAGED(
            146,
            IO,
            GrpcStatus.DATA_LOSS,
            "A file of the backup is truncated or corrupt.",
            "Copy the file again, or use another backup."),
    BACKUP_UNSUPPORTED(
            147, CONFIG, "A newer release has written the backup.", "Restore it with that release or a later one."),
    RESTORE_ENDED(
            148, "The shard is open to users, so no backup can be loaded into it.", "Restore into a new cluster."),
    RESTORE_MISMATCH(
            149,
            ExitCode.UNHEALTHY,
            "The restored shards do not hold what the backup holds. They stay closed.",
            "Restore into a new cluster, and report it if the error recurs."),
    UNSUPPORTED_LIBRARY(
            150,
            CONFIG,
            "A library has a version that RingKV was not checked against.",
            "Use only the libraries that came with this release of RingKV."),
    IDEMPOTENCY_KEY_REUSED(
            175, "The idempotency key was already used for a different request.", "Use a new key for each request."),

    NOT_FOUND(200, "The requested object does not exist.", "Check the name."),
    KEY_NOT_FOUND(201, "The key does not exist.", "Check the key if you expected it to exist."),
    SERVER_NOT_FOUND(202, "No server has this id or label.", "Run ringkv server list to see all servers."),
    SHARD_NOT_FOUND(203, "No shard has this number.", "Run ringkv shard list to see all shards."),
    MANAGER_NOT_FOUND(204, "No manager has this id or label.", "Run ringkv manager list to see all managers."),
    LEASE_ENDED(205, "The lease has expired, was revoked or never existed.", "Grant a new lease."),
    USER_NOT_FOUND(210, "No user has this name.", "Run ringkv user list to see all users."),
    ROLE_NOT_FOUND(211, "No role has this name.", "Run ringkv role list to see all roles."),
    KEYSPACE_NOT_FOUND(212, "No open keyspace has this name.", "Run ringkv keyspace list to see all keyspaces."),

    CONDITION_FAILED(300, "A condition of the request does not hold.", "Read the current state before trying again."),
    VALUE_MISMATCH(301, "The key does not have the expected value.", "Read the key before trying again."),
    REVISION_MISMATCH(302, "The key does not have the expected revision.", "Read the key before trying again."),
    KEY_EXISTS(303, "The key already exists.", "Read the key before trying again."),
    COUNTER_OVERFLOW(
            304,
            "The counter would overflow the signed 64-bit range.",
            "Use a smaller increment, or reset the counter."),
    NOT_A_COUNTER(305, "The value is not a decimal 64-bit integer.", "Use another key, or set this key to an integer."),
    ALREADY_BOOTSTRAPPED(
            306,
            "The cluster already exists with different members or settings.",
            "Use the existing cluster; run ringkv status to inspect it."),
    LABEL_IN_USE(307, "Another server in the cluster already has this label.", "Choose another label."),
    TXN_CONFLICT(
            308,
            "Another client changed or locked a key that the transaction uses.",
            "Run the transaction again, including its reads."),
    LOCK_LOST(
            309,
            "The fencing token no longer holds its lock.",
            "Stop the work that the lock protects, and acquire the lock again."),
    HISTORY_GONE(
            310,
            "The shard no longer has its history at this revision.",
            "Read the current state; to keep more history, see ringkv cluster set --help."),
    RANGE_CHANGED(
            311,
            "The shard does not own the whole token range of the request.",
            "Refresh the shard map and divide the range."),
    REVISION_NOT_REACHED(
            312,
            "The shard has not reached this revision.",
            "Use a revision of this key's shard; revisions of different shards do not compare."),
    HOLD_ENDED(313, "The hold on the shard was released or has timed out.", "Start the cut again."),
    KEYSPACE_EXISTS(314, "A keyspace of this name exists.", "Choose another name, or run ringkv keyspace delete."),
    KEYSPACE_FULL(
            315,
            "The keyspace has reached its quota or its limit of leases.",
            "Delete keys or leases, or raise the quota with ringkv keyspace set."),
    LEASE_EXISTS(316, "The keyspace has a lease with this id.", "Choose another id."),
    TOO_MANY_KEYSPACES(317, "The shard of this name has 16 000 keyspaces.", "Split the shard, or choose another name."),
    KEYSPACE_CORRUPT(
            318,
            "A client has raised the keyspace's alarm CORRUPT.",
            "Use the successor if a promotion has fenced the keyspace, and otherwise run etcdctl alarm disarm."),
    KEYSPACE_MIRRORED(
            320,
            "The keyspace is a mirror, which serves only serializable reads and watches.",
            "Use its source, or run ringkv keyspace promote."),

    STALE(400, "The request is based on outdated information.", "Refresh the shard map or session and retry."),
    NOT_RESPONSIBLE(
            401,
            "The key is outside the shard's range.",
            "Refresh the shard map and retry at the shard that owns the key."),
    STALE_EPOCH(402, "The request has an older epoch than the receiver.", "Refresh the shard map and retry."),
    UNKNOWN_SHARD(403, "The server has no replica of this shard.", "Refresh the shard map and retry."),
    STALE_INCARNATION(
            404,
            "The request is for an earlier incarnation of the shard.",
            "Refresh the shard map; writes sent before the restore or recovery have an unknown outcome."),
    WRONG_SERVER(405, "A different server than expected is listening at this address.", "Refresh the shard map."),
    SESSION_EXPIRED(
            406,
            "The session has expired or was closed.",
            "Open a new session; unanswered writes of the old one have an unknown outcome."),
    STALE_INSTRUCTION(
            408,
            "The instruction has an older term or replica epoch than one that the server has already accepted.",
            "No action is needed; the instruction is ignored."),
    PLAN_STALE(
            409,
            ExitCode.STALE_PLAN,
            "The ring epoch has changed since the plan was made.",
            "Create a new plan, review it and apply it."),

    NOT_LEADER(
            500,
            "This replica is not the leader of its shard.",
            "Retry at the leader named in the reply, or at another replica."),
    LEADER_NOT_READY(501, "The leader was just elected and is not ready yet.", "Retry immediately."),
    NOT_MANAGER_LEADER(
            502, "This manager is not the leader.", "Retry at the leader named in the reply, or at another manager."),

    OVERLOADED(600, "The receiver is overloaded.", "Retry after the suggested delay."),
    SHARD_QUEUE_FULL(
            601,
            "Too many operations are queued for the shard.",
            "Retry after the suggested delay, or spread the keys over more shards."),
    CLIENT_QUEUE_FULL(
            602,
            "The client has reached its limit of outstanding requests.",
            "Wait for some requests to complete before sending more."),
    TOO_MANY_SESSIONS(
            603,
            "The shard has reached its limit of sessions.",
            "Share client instances, close unused ones, or wait for sessions to expire."),
    SESSION_TABLE_FULL(
            604,
            "The shard's session table has reached its limit of 64 MiB, or its part of the memory budget.",
            "Keep fewer writes outstanding, or retry later."),
    TOO_MANY_CONNECTIONS(
            605, "The server has reached its connection limit.", "Share client instances to use fewer connections."),
    TOO_MANY_SCANS(
            606, "The server has reached its limit of concurrent scans.", "Run fewer scans at a time, or retry later."),
    RETRY_BUDGET_EXHAUSTED(
            607,
            "The client has used up its retry budget.",
            "Find out why so many requests fail; start with ringkv status."),
    TOO_MANY_TRANSACTIONS(
            608,
            "The shard has reached its limit of 10000 unfinished transactions or 64 MiB.",
            "Retry later; run ringkv status if the error persists."),
    TOO_MANY_WATCHES(
            609,
            "A shard has reached its limit of 10000 watches, or the server its memory for them.",
            "Watch a prefix instead of many keys, or add servers."),
    TOO_MANY_LEASES(610, "The shard has reached its limit of 100000 leases.", "Attach several keys to one lease."),
    SIGN_IN_THROTTLED(
            620, "Too many sign-ins have failed.", "Check the credentials, and retry after the suggested delay."),
    SIGN_IN_PENDING(621, "The password is still being checked.", "Retry after the suggested delay."),
    TOO_MANY_IDEMPOTENCY_KEYS(
            675,
            "The shard has no room for the result of another write with an idempotency key.",
            "Retry later; results are kept for an hour."),

    READ_ONLY(
            700,
            "The server is low on disk space and rejects writes that need more.",
            "Free or add disk space; reads and deletes still work."),
    DISK_FULL(701, "The server's disk is full.", "Free disk space; the server's replicas then resume automatically."),

    UNAVAILABLE(800, "The request cannot be served right now.", "Try again later."),
    NO_ENDPOINT_REACHABLE(
            801,
            "None of the configured or discovered addresses responds.",
            "Check --endpoints and that the nodes or servers are running."),
    NO_LEADER(802, "The shard currently has no leader.", "Try again; run ringkv status if the error persists."),
    DEADLINE_EXCEEDED_NOT_APPLIED(
            803,
            GrpcStatus.DEADLINE_EXCEEDED,
            "The deadline passed before the request was proposed.",
            "Retry with a longer timeout."),
    READ_NOT_CONFIRMED(
            804, "The leader could not confirm its leadership with a majority.", "Retry at another replica."),
    SHUTTING_DOWN(805, "The server is shutting down.", "Retry at another replica."),
    STARTING(806, "The server or replica is still starting.", "Try again in a moment."),
    CONNECTION_LOST(807, "The connection was lost before the request was sent.", "Retry at another replica."),
    ABANDONED(
            808,
            "The request was abandoned and will never be applied.",
            "Send it as a new request if it is still needed."),
    NOT_BOOTSTRAPPED(
            809,
            "The cluster has not been bootstrapped yet.",
            "Start all nodes of --peers. Separate managers need ringkv cluster bootstrap --managers A,B,C."),
    NOT_PLACED(
            810,
            "The shards are not placed yet, because too few servers have joined or one has too little memory.",
            "Run ringkv status to see what the placement waits for."),
    REPLICA_FAILED(
            811,
            "This replica stopped serving because of an error.",
            "Retry at another replica, and check the server's log."),
    REPLICA_BEHIND(
            812, "The replica did not catch up with the session's revision in time.", "Retry at another replica."),
    MANAGER_UNAVAILABLE(
            813,
            "The shard manager has no reachable leader.",
            "Try again. If the error persists, run ringkv status, and start the nodes or managers that are down."),
    LOCKED(
            814,
            "A transaction that is committing, or a backup that is starting, has locked the key.",
            "Retry after the suggested delay."),
    CLIENT_CLOSED(815, "The client was closed.", "Create a new client."),
    UNHEALTHY(816, ExitCode.UNHEALTHY, "A health check found a problem.", "Investigate the reported problems."),
    PORT_IN_USE(817, IO, "Another process is listening on the port.", "Stop the other process or choose another port."),
    DATA_DIRECTORY_LOCKED(
            818,
            IO,
            "Another process is using the data directory.",
            "Stop the other process or choose another directory."),
    CLOCK_WENT_BACKWARDS(
            819,
            "The machine's clock was set back.",
            "Correct the clock; wall-clock deadlines need a majority of correct clocks."),
    MANAGER_BEHIND(
            820,
            "The shard manager's state is older than what servers have already seen, so its log is not the latest.",
            "Keep all data directories, and restart the managers that have the latest log."),
    QUORUM_LOST(
            821,
            "A majority of the shard's replicas is not available.",
            "Restart the nodes or servers that are down; if their data is lost, run ringkv recover plan."),
    TLS_HANDSHAKE_FAILED(
            830,
            ExitCode.FORBIDDEN,
            "One side did not accept the other's certificate, or the port does not use TLS.",
            "Check the CA, the dates and host names of the certificates, and the server's log. The command line uses"
                    + " the key of this machine's package by itself; pass --tls-ca for another CA, or --tls-ca off for a port without TLS."),
    TLS_REQUIRED(
            831,
            ExitCode.FORBIDDEN,
            GrpcStatus.PERMISSION_DENIED,
            "The port accepts only TLS, but the client sent plaintext.",
            "Give the certificate of the cluster's CA, with --tls-ca or ClientOptions."),
    RESTORING(
            840,
            "The shard is closed until a backup has been restored and verified.",
            "Wait for the node or command with --restore, or run it again if it was interrupted."),

    OUTCOME_UNKNOWN(
            900,
            "No reply arrived before the deadline, and the shard could not be asked for the outcome.",
            "Check whether the request took effect before repeating it."),
    ATTEMPT_IN_DOUBT(
            901,
            "The attempt was appended to the log, but it is unknown whether it will be committed.",
            "Retry with the same session and sequence number."),
    SESSION_LOST(
            902,
            "The session ended before the outcome of the write was known.",
            "The write may have been applied; read the key before writing again."
                    + " Sessions expire after 1 h without use (10 min for one-shot clients)."),

    FORBIDDEN(1000, "The request is not allowed.", "Do not retry it."),
    WRONG_CLUSTER(1001, "The peer belongs to another cluster.", "Check the addresses and data directories."),
    DATA_DIRECTORY_FOREIGN(
            1002, CONFIG, "The data directory does not belong to this process.", "Specify the correct data directory."),
    SERVER_REMOVED(
            1003,
            ExitCode.REMOVED,
            "This server was removed from the cluster.",
            "To rejoin as a new member, start it with an empty data directory."),
    SAFETY_REFUSED(
            1004,
            SAFETY,
            "The change would put data or availability at risk.",
            "Resolve the reported cause and try again."),
    ADDRESS_CHANGED(
            1005,
            CONFIG,
            "The process advertises different addresses than it is registered with, and the change was refused.",
            "Stop the process that still runs at the old addresses, finish the upgrade, or restore the old addresses."),
    MANAGER_REMOVED(
            1006,
            ExitCode.REMOVED,
            "This manager was removed from the cluster.",
            "To rejoin as a new manager, start it with an empty data directory and --join."),
    UNAUTHENTICATED(
            1010,
            "The request has no valid credentials.",
            "Sign in with a password, a token or a client certificate; see docs/operate/users.md."),
    PERMISSION_DENIED(1011, "The user lacks the right to do this.", "Ask an admin to grant the right."),

    INTERNAL(1100, "An internal error occurred.", "Report it and include the log of the process."),
    SNAPSHOT_CORRUPT(
            1101,
            IO,
            GrpcStatus.DATA_LOSS,
            "A snapshot is truncated or corrupt.",
            "An older snapshot is used instead; copy the corrupt one soon if you want to examine it."),
    STORE_CORRUPT(
            1102,
            IO,
            GrpcStatus.DATA_LOSS,
            "The store of a replica is corrupt.",
            "The server rebuilds the store from its log. If requests keep failing, check its disk and run ringkv doctor."),
    LOG_ENTRY_UNKNOWN(
            1103,
            IO,
            GrpcStatus.DATA_LOSS,
            "A log entry has an unknown type or format level.",
            "Install a newer release."),
    REPLICA_DIVERGED(
            1104,
            IO,
            GrpcStatus.DATA_LOSS,
            "A replica's state has diverged from the other replicas.",
            "Report it; the replica is rebuilt from the others."),
    DATA_DIRECTORY_UNREADABLE(
            1105, IO, "The data directory cannot be used.", "Check its path, owner and permissions, and the disk."),
    DISK_FAILED(1106, IO, "A disk write or fsync failed.", "Check the disk before restarting."),
    DATA_DIRECTORY_LOST(
            1140,
            IO,
            "The data directory was deleted, moved or replaced while the process was running.",
            "Stop a process before you change its directory.");

    private static final Map<Integer, ErrorCode> BY_NUMBER =
            Stream.of(values()).collect(Collectors.toUnmodifiableMap(ErrorCode::number, Function.identity()));

    private final int number;
    private final ErrorFamily family;
    private final Effect effect;
    private final ExitCode exitCode;
    private final GrpcStatus grpcStatus;
    private final String meaning;
    private final String advice;

    ErrorCode(int number, String meaning, String advice) {
        this(number, ErrorFamily.ofNumber(number), meaning, advice);
    }

    /** For an error with its own exit code. The request was not applied. */
    ErrorCode(int number, ExitCode exitCode, String meaning, String advice) {
        this(number, exitCode, ErrorFamily.ofNumber(number).grpcStatus(), meaning, advice);
    }

    /** For an error with its own exit code. The request was not applied. */
    ErrorCode(int number, ExitCode exitCode, GrpcStatus grpcStatus, String meaning, String advice) {
        this(number, NOT_APPLIED, exitCode, grpcStatus, meaning, advice);
    }

    ErrorCode(int number, GrpcStatus grpcStatus, String meaning, String advice) {
        this(
                number,
                ErrorFamily.ofNumber(number).effect(),
                ErrorFamily.ofNumber(number).exitCode(),
                grpcStatus,
                meaning,
                advice);
    }

    ErrorCode(int number, ErrorFamily family, String meaning, String advice) {
        this(number, family.effect(), family.exitCode(), family.grpcStatus(), meaning, advice);
    }

    ErrorCode(int number, Effect effect, ExitCode exitCode, GrpcStatus grpcStatus, String meaning, String advice) {
        this.number = number;
        this.family = ErrorFamily.ofNumber(number);
        this.effect = effect;
        this.exitCode = exitCode;
        this.grpcStatus = grpcStatus;
        this.meaning = meaning;
        this.advice = advice;
    }

    /**
     * Returns the code with this number.
     *
     * @return null if the number is not known to this release
     */
    public static @Nullable ErrorCode ofNumber(int number) {
        return BY_NUMBER.get(number);
    }

    /**
     * Returns the code for a number received on the wire, or the general code of its family if this release does not
     * know the number.
     */
    public static ErrorCode ofWire(int number) {
        ErrorCode exact = BY_NUMBER.get(number);
        if (exact != null) {
            return exact;
        }
        return ErrorFamily.ofNumber(number).generalCode();
    }

    /** Stable number; 0 for {@link #OK} only. */
    public int number() {
        return number;
    }

    /** The family, which tells the caller how to react. */
    public ErrorFamily family() {
        return family;
    }

    /** Whether an attempt that failed with this code may have changed data. */
    public Effect effect() {
        return effect;
    }

    /** The exit code of a command or process that fails with this code. */
    public ExitCode exitCode() {
        return exitCode;
    }

    /** gRPC status of a call that fails with it. */
    public GrpcStatus grpcStatus() {
        return grpcStatus;
    }

    /** What happened, in one general sentence. */
    public String meaning() {
        return meaning;
    }

    /** What to do next, in one sentence. */
    public String advice() {
        return advice;
    }
}
