package io.ringkv.common.error;

/** Whether a request that ended with a given code changed any data. */
public enum Effect {

    /** The request was applied. */
    APPLIED("yes"),

    /** The attempt was not applied, and no delayed copy of it will be. It is safe to retry or to give up. */
    NOT_APPLIED("no"),

    /** May or may not have been applied, now or later. */
    UNKNOWN("unknown");

    private final String text;

    Effect(String text) {
        this.text = text;
    }

    /** Answer to "was it applied?", as printed in tables. */
    public String text() {
        return text;
    }
}
