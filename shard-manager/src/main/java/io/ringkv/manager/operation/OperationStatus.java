package io.ringkv.manager.operation;

/** The overall status of an operation. */
public enum OperationStatus {
    /** In progress. */
    RUNNING(false),
    /** Being rolled back, before it is retried, fails or is cancelled. */
    UNDOING(false),
    /** Completed successfully. */
    DONE(true),
    /** Undone, because something did not work. */
    FAILED(true),
    /** Undone, because it was cancelled. */
    CANCELLED(true);

    private final boolean isOver;

    OperationStatus(boolean isOver) {
        this.isOver = isOver;
    }

    /** Whether nothing will change any more. */
    public boolean isOver() {
        return isOver;
    }
}
