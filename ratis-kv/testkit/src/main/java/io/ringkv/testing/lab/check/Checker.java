package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.History;

/**
 * Checks a history for violations of one kind of guarantee. A pure function; it returns UNKNOWN, never OK, when it
 * cannot decide.
 */
@FunctionalInterface
public interface Checker {
    /** Checks the operations of this checker's subject and ignores the others. */
    CheckResult check(History history);
}
