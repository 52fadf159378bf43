package io.ringkv.store.read;

import io.ringkv.shard.TransactionTable;

/** Thrown by a read that must wait for a transaction, which may have committed already. Has no stack trace. */
public final class KeyLockedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient TransactionTable.Lock lock;

    public KeyLockedException(TransactionTable.Lock lock) {
        super("A transaction has locked the key.", null, false, false);
        this.lock = lock;
    }

    public TransactionTable.Lock lock() {
        return lock;
    }
}
