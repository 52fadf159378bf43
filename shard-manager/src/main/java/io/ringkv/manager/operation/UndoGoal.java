package io.ringkv.manager.operation;

/** The outcome of an operation once it has been undone. Of two goals, the one declared later wins. */
public enum UndoGoal {
    /** It begins again, if it may. */
    RETRY,
    /** It failed. */
    FAIL,
    /** It was cancelled. */
    CANCEL
}
