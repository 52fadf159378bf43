package io.ringkv.testing.lab.history;

import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The kind of an operation. The names used in files never change. Each function belongs to one {@link Subject}, so that
 * one history can mix several workloads and each is checked by its own rules.
 */
public enum Function {
    /** Linearizable read of a register. In: nothing. Out: its value, or nothing. */
    READ("read", Subject.REGISTER),
    /** Read with the session token of all clients, from any replica. As {@link #READ}. */
    SESSION_READ("session-read", Subject.REGISTER),
    /** In: the value. */
    WRITE("write", Subject.REGISTER),
    /** In: expected value (nothing: absent) and new value. */
    CAS("cas", Subject.REGISTER),
    /** Out: {@code true} or {@code false}, whether there was anything to delete; nothing if that is not known. */
    DELETE("delete", Subject.REGISTER),
    /** In: the number to add. Out: the sum. */
    INCREMENT("increment", Subject.REGISTER),

    /** In: the number to add. Out: the sum. */
    COUNT("count", Subject.COUNTER),
    /** Out: the sum. */
    TOTAL("total", Subject.COUNTER),

    /** In: the element. */
    ADD("add", Subject.SET),
    /** Out: all elements. */
    MEMBERS("members", Subject.SET),

    /** Writes the same value under all keys of a group. In: the value. */
    WRITE_ALL("write-all", Subject.BATCH),
    /**
     * Like {@link #WRITE_ALL}, if all keys have the expected value. In: expected value (nothing: absent) and new value.
     */
    CAS_ALL("cas-all", Subject.BATCH),
    /** Reads all keys of a group. Out: their values. */
    READ_ALL("read-all", Subject.BATCH),

    /** Creates an entry. In: its name. */
    INSERT("insert", Subject.SCAN),
    /** Deletes an entry. In: its name. */
    REMOVE("remove", Subject.SCAN),
    /** Out: the names of all entries, in the order they came. */
    SCAN("scan", Subject.SCAN),
    /** Opens the accounts of a bank, unless they are open. In: their balances. */
    OPEN_ACCOUNTS("open-accounts", Subject.BANK),
    /** Moves money within a bank. In: the indexes of the source and the target account, and the amount. */
    TRANSFER("transfer", Subject.BANK),
    /** Out: the balances of all accounts of a bank. */
    BALANCES("balances", Subject.BANK),
    /** A transaction on lists; it has no key. In: its {@link MicroOperation}s. Out: the same, with what was read. */
    TXN("txn", Subject.APPEND),

    /**
     * Changes a watched key. In: a unique value and its TTL in milliseconds (0: none), or nothing to delete the key.
     * Out: the revision; 0 if there was nothing to delete.
     */
    CHANGE("change", Subject.WATCH),
    /**
     * Starts the watcher that the key names. In: the only key that it watches, if any. Out: {@link ObservedChange}s.
     */
    LIST("list", Subject.WATCH),
    /**
     * In: nothing, or {@code restart} if the watcher restarts from its cursor. Out: its next {@link ObservedChange}s.
     */
    WATCH("watch", Subject.WATCH),

    /** Grants or renews the lease that the key names, and attaches a new key to it. In: its TTL in milliseconds. */
    ATTACH("attach", Subject.LOCK),
    /** Renews a lease; refused if it has ended. */
    RENEW("renew", Subject.LOCK),
    /** Ends a lease. */
    REVOKE("revoke", Subject.LOCK),
    /** Out: {@code true} or {@code false}, whether the key that was attached to the lease exists. */
    EXISTS("exists", Subject.LOCK),
    /** Takes the lock that the key names; refused if it is held. In: the holder's lease. Out: the fencing token. */
    ACQUIRE("acquire", Subject.LOCK),
    /** In: the fencing token. */
    RELEASE("release", Subject.LOCK),
    /** Stores a fencing token; refused unless it holds the lock. In: the token. Out: the token stored before, or 0. */
    GUARDED_WRITE("guarded-write", Subject.LOCK),

    /** A call that competes with all others for what the key names. In: what it does. */
    CONTEND("contend", Subject.CONTENTION),
    /** In: the milliseconds since the key was due to expire. Out: {@code true} or {@code false}, whether it exists. */
    OVERDUE_READ("overdue-read", Subject.CONTENTION),
    /** A guarded write that begins after its lease was revoked; must be refused. */
    REVOKED_WRITE("revoked-write", Subject.CONTENTION),
    /** Scans a group. In: a {@link RangeStep} without a write. Out: the entries found. */
    RANGE_READ("range-read", Subject.RANGES),
    /** Changes a group, perhaps depending on a scan. In: a {@link RangeStep}. Out: the entries found. */
    RANGE_WRITE("range-write", Subject.RANGES),
    /**
     * Reads the point of an archive that the key numbers. What it found is in the history as the reads of other
     * subjects.
     */
    READ_POINT("read-point", Subject.ARCHIVE),
    /** Compares a point with the cluster at its cut. A difference is a contradiction. */
    COMPARE_POINT("compare-point", Subject.ARCHIVE),
    /** Restores a point into a new cluster, and compares it likewise. */
    RESTORE_POINT("restore-point", Subject.ARCHIVE);

    private static final Map<String, Function> BY_TEXT =
            Stream.of(values()).collect(Collectors.toUnmodifiableMap(Function::text, UnaryOperator.identity()));

    private final String text;
    private final Subject subject;

    Function(String text, Subject subject) {
        this.text = text;
        this.subject = subject;
    }

    /** Returns the function with this name in history files, or null. */
    public static @Nullable Function ofText(String text) {
        return BY_TEXT.get(text);
    }

    /** Returns the name used in history files. */
    public String text() {
        return text;
    }

    /** Returns the kind of data that the function acts on. */
    public Subject subject() {
        return subject;
    }

    /** Returns whether a successful call returns a value. */
    public boolean answers() {
        return switch (this) {
            case OVERDUE_READ -> true;
            case CONTEND, REVOKED_WRITE, READ_POINT, COMPARE_POINT, RESTORE_POINT -> false;
            case BALANCES, TXN, RANGE_READ, RANGE_WRITE -> true;
            case OPEN_ACCOUNTS, TRANSFER -> false;
            case READ, SESSION_READ, DELETE, INCREMENT, COUNT, TOTAL, MEMBERS, READ_ALL, SCAN -> true;
            case WRITE, CAS, ADD, WRITE_ALL, CAS_ALL, INSERT, REMOVE -> false;
            case CHANGE, LIST, WATCH, EXISTS, ACQUIRE, GUARDED_WRITE -> true;
            case ATTACH, RENEW, REVOKE, RELEASE -> false;
        };
    }

    /** Returns whether the function is read-only. */
    public boolean isRead() {
        return switch (this) {
            case OVERDUE_READ, READ_POINT, COMPARE_POINT -> true;
            case CONTEND, REVOKED_WRITE, RESTORE_POINT -> false;
            case BALANCES, RANGE_READ -> true;
            case OPEN_ACCOUNTS, TRANSFER, TXN, RANGE_WRITE -> false;
            case READ, SESSION_READ, TOTAL, MEMBERS, READ_ALL, SCAN -> true;
            case WRITE, CAS, DELETE, INCREMENT, COUNT, ADD, WRITE_ALL, CAS_ALL, INSERT, REMOVE -> false;
            case LIST, WATCH, EXISTS -> true;
            case CHANGE, ATTACH, RENEW, REVOKE, ACQUIRE, RELEASE, GUARDED_WRITE -> false;
        };
    }
}
