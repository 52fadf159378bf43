package io.ringkv.manager.raft;

import java.io.IOException;

/**
 * Signals that the manager's local log is unusable because entries that other members rely on are missing. Retrying
 * does not help.
 */
final class LostLogException extends IOException {

    private static final long serialVersionUID = 1L;

    /** @param message names the directory, and what is missing */
    LostLogException(String message) {
        super(message);
    }
}
