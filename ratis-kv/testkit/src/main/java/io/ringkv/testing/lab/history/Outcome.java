package io.ringkv.testing.lab.history;

/** How an operation ended, as Jepsen distinguishes it. */
public enum Outcome {
    /** The operation took effect at some moment between its start and its end. */
    OK("ok"),
    /** The operation did not take effect and never will. */
    FAIL("fail"),
    /** Unknown: the operation may have taken effect, may take effect at any later time, or may never. */
    INFO("info");

    private final String text;

    Outcome(String text) {
        this.text = text;
    }

    /** Returns the name used in history files. */
    public String text() {
        return text;
    }
}
