package io.ringkv.manager.membership.roster;

/** The phase of a membership change. */
public enum ChangePhase {
    /** It is in progress. */
    BEGUN,
    /** It is being aborted. */
    UNDOING,
    /** It took effect. */
    DONE,
    /** It had no effect. */
    FAILED
}
