package io.ringkv.common.wire;

import io.ringkv.rpc.OperationType;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The table of operation types: one row for each value of {@link OperationType}, which says what the operation does. A
 * row has no defaults. Types that the protocol only reserves have no row, so a replica that finds one in its log stops.
 */
public enum Opcode {
    // Form, first feature level, sender, traffic
    PUT(Form.WRITE, 1, Sender.CLIENTS, Traffic.KEYS),
    DELETE(Form.WRITE, 1, Sender.CLIENTS, Traffic.KEYS),
    COMPARE_AND_SET(Form.WRITE, 1, Sender.CLIENTS, Traffic.KEYS),
    INCREMENT(Form.WRITE, 1, Sender.CLIENTS, Traffic.KEYS),
    BATCH(Form.WRITE, 1, Sender.CLIENTS, Traffic.KEYS),
    IDEMPOTENT(Form.WRITE, 2, Sender.CLIENTS, Traffic.KEYS),
    TXN(Form.WRITE, 2, Sender.CLIENTS, Traffic.KEYS),
    GRANT(Form.WRITE, 2, Sender.CLIENTS, Traffic.CONTROL),
    REVOKE(Form.WRITE, 2, Sender.CLIENTS, Traffic.CONTROL),
    SET_EXPIRY(Form.WRITE, 3, Sender.CLIENTS, Traffic.KEYS),
    REJECT(Form.WRITE, 3, Sender.LEADER, Traffic.CONTROL),
    GET(Form.READ, 1, Sender.CLIENTS, Traffic.KEYS),
    MULTI_GET(Form.READ, 1, Sender.CLIENTS, Traffic.KEYS),
    SCAN(Form.READ, 1, Sender.CLIENTS, Traffic.KEYS),
    SCAN_AT(Form.READ, 2, Sender.CLIENTS, Traffic.BULK),
    CHANGES(Form.READ, 2, Sender.CLIENTS, Traffic.CONTROL),
    VERSIONS(Form.READ, 2, Sender.CLIENTS, Traffic.CONTROL),
    LEASES(Form.READ, 2, Sender.CLIENTS, Traffic.CONTROL),
    CLAIM(Form.READ, 3, Sender.CLIENTS, Traffic.CONTROL),
    AWAIT_LOCK(Form.READ, 3, Sender.CLIENTS, Traffic.CONTROL),
    OPEN(Form.REPEATABLE, 1, Sender.CLIENTS, Traffic.CONTROL),
    CLOSE(Form.SESSION, 1, Sender.CLIENTS, Traffic.CONTROL),
    RESOLVE(Form.SESSION, 1, Sender.CLIENTS, Traffic.URGENT),
    EXPIRE(Form.REPEATABLE, 1, Sender.LEADER, Traffic.CONTROL),
    CREATE_SHARD(Form.REPEATABLE, 1, Sender.LEADER, Traffic.CONTROL),
    FENCE(Form.REPEATABLE, 1, Sender.LEADER, Traffic.CONTROL),
    SET_LEVEL(Form.REPEATABLE, 1, Sender.LEADER, Traffic.CONTROL),
    RESTORE_MARK(Form.REPEATABLE, 1, Sender.LEADER, Traffic.CONTROL),
    PREPARE(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.CONTROL),
    COMMIT(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.URGENT),
    ABORT(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.URGENT),
    CUT(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.CONTROL),
    DECIDE(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.URGENT),
    RENEW(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.URGENT),
    RETAIN(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.CONTROL),
    HOLD(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.CONTROL),
    RELEASE(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.URGENT),
    FORBID_RENEWAL(Form.REPEATABLE, 3, Sender.CLIENTS, Traffic.URGENT),
    SET_TTL_CLOCK(Form.REPEATABLE, 3, Sender.CLIENTS, Traffic.CONTROL),
    FORGET(Form.REPEATABLE, 2, Sender.LEADER, Traffic.CONTROL),
    EXPIRE_KEYS(Form.REPEATABLE, 2, Sender.LEADER, Traffic.CONTROL),
    TRIM(Form.REPEATABLE, 2, Sender.LEADER, Traffic.CONTROL),
    SPLIT_BEGIN(Form.REPEATABLE, 2, Sender.LEADER, Traffic.CONTROL),
    SPLIT_END(Form.REPEATABLE, 2, Sender.LEADER, Traffic.CONTROL),
    PURGE(Form.REPEATABLE, 2, Sender.LEADER, Traffic.CONTROL),
    LOAD(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.BULK),
    END_RESTORE(Form.REPEATABLE, 2, Sender.CLIENTS, Traffic.CONTROL),
    SCAN_LOADED(Form.READ, 2, Sender.CLIENTS, Traffic.BULK),

    KEYSPACE_WRITE(Form.WRITE, 3, Sender.CLIENTS, Traffic.KEYS),
    KEYSPACE_READ(Form.READ, 3, Sender.CLIENTS, Traffic.KEYS),
    KEYSPACE_RENEW(Form.REPEATABLE, 3, Sender.CLIENTS, Traffic.URGENT),
    KEYSPACE_ADMIN(Form.REPEATABLE, 3, Sender.CLIENTS, Traffic.CONTROL),

    DELETE_RANGE(Form.WRITE, 5, Sender.CLIENTS, Traffic.KEYS),
    COUNT(Form.READ, 5, Sender.CLIENTS, Traffic.KEYS),
    DELETIONS(Form.READ, 6, Sender.CLIENTS, Traffic.CONTROL);

    /** How an operation relates to the log and to sessions. */
    private enum Form {
        /** Never enters the log. */
        READ,
        /** Logged under a session and a sequence number, and so applied once. */
        WRITE,
        /** Logged under a session, without a sequence number. */
        SESSION,
        /** Logged without a session, because it is safe to repeat. */
        REPEATABLE
    }

    private enum Sender {
        CLIENTS,
        /** Only the shard's leader proposes it. */
        LEADER
    }

    /** How an operation is queued and counted. */
    public enum Traffic {
        /** A user's read or write of keys, which counts towards the request rates in the cluster's status. */
        KEYS,
        /** Carries pages of a backup, on the bulk stream. */
        BULK,
        /** Frees locks, keeps a lease alive or settles a write in doubt, and must therefore pass a full queue. */
        URGENT,
        /** Anything else. */
        CONTROL
    }

    /** The operations that a log may hold. */
    public static final List<Opcode> LOGGED =
            Stream.of(values()).filter(opcode -> !opcode.isRead()).toList();

    private static final Opcode[] BY_NUMBER =
            new Opcode[Stream.of(values()).mapToInt(Opcode::number).max().orElseThrow() + 1];

    static {
        for (Opcode opcode : values()) {
            BY_NUMBER[opcode.number()] = opcode;
        }
    }

    private final OperationType type = OperationType.valueOf("OPERATION_TYPE_" + name());
    private final Form form;
    private final int firstLevel;
    private final Sender sender;
    private final Traffic traffic;

    Opcode(Form form, int firstLevel, Sender sender, Traffic traffic) {
        this.form = form;
        this.firstLevel = firstLevel;
        this.sender = sender;
        this.traffic = traffic;
    }

    /** Returns the row of a type that this release implements. */
    public static Opcode of(OperationType type) {
        return Objects.requireNonNull(find(type.getNumber()), type.name());
    }

    /** Returns the row with this number, or null if a log must not hold it. */
    public static @Nullable Opcode inLog(int number) {
        Opcode opcode = find(number);
        return opcode == null || opcode.isRead() ? null : opcode;
    }

    /** Returns the type with this number, or null if clients must not send it. */
    public static @Nullable OperationType fromClient(int number) {
        Opcode opcode = find(number);
        return opcode == null || opcode.sender != Sender.CLIENTS ? null : opcode.type;
    }

    private static @Nullable Opcode find(int number) {
        return number >= 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : null;
    }

    public OperationType type() {
        return type;
    }

    /** The number in the log and on the wire. */
    public int number() {
        return type.getNumber();
    }

    /** Whether a replica answers it without a log entry. */
    public boolean isRead() {
        return form == Form.READ;
    }

    /** Whether it has a sequence number, and may therefore open its session on the way. */
    public boolean isWrite() {
        return form == Form.WRITE;
    }

    /** Whether it belongs to a client's session and carries its fields. */
    public boolean inSession() {
        return isWrite() || form == Form.SESSION;
    }

    /** The lowest feature level at which every server of a cluster knows it. */
    public int firstLevel() {
        return firstLevel;
    }

    /** Whether a shard at this feature level may log it. */
    public boolean isActive(int level) {
        return level >= firstLevel;
    }

    public Traffic traffic() {
        return traffic;
    }
}
