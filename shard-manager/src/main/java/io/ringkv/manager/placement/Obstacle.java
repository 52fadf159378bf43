package io.ringkv.manager.placement;

/** A reason why a server cannot receive a replica of a shard. Declared in the order in which they are checked. */
public enum Obstacle {
    GONE("gone"),
    LEAVING("being drained"),
    NOT_TAKEN_IN("not active yet"),
    IN_MAINTENANCE("in maintenance"),
    SILENT("unresponsive"),
    AVOIDED("to which copies have failed repeatedly"),
    HOLDS_REPLICA("already holding a replica of the shard"),
    ZONE_FULL("in a zone that already has its share of the replicas"),
    MEMORY_FULL("with no room for another replica in its memory budget"),
    DISK_FULL("with too little free disk space");

    private final String text;

    Obstacle(String text) {
        this.text = text;
    }

    /** Human-readable text that follows a number of servers. */
    String text() {
        return text;
    }
}
