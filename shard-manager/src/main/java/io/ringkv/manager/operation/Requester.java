package io.ringkv.manager.operation;

/** The origin of an operation. */
public enum Requester {
    /** The manager's own rules. */
    POLICY,
    /** An operator. */
    OPERATOR
}
