package io.ringkv.member;

/**
 * How far the start of a process has come.
 *
 * @param waitsFor what it needs to be ready; empty if it is
 * @param awaitsNewCluster whether it waits for processes that a new cluster needs. It then has no data, and has found
 *     none that has
 */
public record StartState(String waitsFor, boolean awaitsNewCluster) {
    public static final StartState READY = new StartState("", false);
}
