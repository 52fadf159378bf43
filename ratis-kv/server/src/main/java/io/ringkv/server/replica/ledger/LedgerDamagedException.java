package io.ringkv.server.replica.ledger;

/** Thrown when the ledger file is corrupt or has a format that this release does not know. */
final class LedgerDamagedException extends Exception {
    private static final long serialVersionUID = 1L;

    LedgerDamagedException(String message) {
        super(message);
    }
}
