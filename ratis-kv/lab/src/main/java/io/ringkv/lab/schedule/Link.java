package io.ringkv.lab.schedule;

/**
 * A directed network link between two members. Immutable.
 *
 * @param from id of the sender
 * @param to id of the receiver
 */
public record Link(String from, String to) {
    /** As {@code scripts/cluster cut} takes it. */
    @Override
    public String toString() {
        return from + ":" + to;
    }
}
