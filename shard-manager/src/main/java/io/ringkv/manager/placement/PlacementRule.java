package io.ringkv.manager.placement;

import io.ringkv.manager.operation.LeaderHandicap;

/** The rule that causes a proposed change. Declared in order of urgency. */
public enum PlacementRule {
    /** A replica on a dead server is replaced, or removed if the shard has voters enough. */
    REPLACE_DEAD("replace-dead"),
    /** A shard with too few voters gets one more. */
    ADD_MISSING("add-missing"),
    /**
     * Leaders leave a server that is being drained, in maintenance or read-only, or that has a {@link LeaderHandicap}.
     */
    LEAD_ELSEWHERE("lead-elsewhere"),
    /** Replicas leave a server that is being drained. */
    EMPTY_SERVER("empty-server"),
    /** A shard has more replicas in one zone than it needs to. */
    SPREAD_ZONES("spread-zones"),
    /** A shard with too many voters loses one. */
    REMOVE_SURPLUS("remove-surplus"),
    /** A server holds at least two replicas more than another could. */
    EVEN_REPLICAS("even-replicas"),
    /** A server leads at least two shards more than another could. */
    EVEN_LEADERS("even-leaders"),
    /** The shards that a server leads get clearly more requests than those of another. */
    EVEN_REQUESTS("even-requests"),
    /** A server holds clearly more data than the average. */
    EVEN_LOAD("even-load");

    private final String text;

    PlacementRule(String text) {
        this.text = text;
    }

    /** The name shown to operators and in reports. */
    public String text() {
        return text;
    }
}
