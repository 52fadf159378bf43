package io.ringkv.client;

import com.google.common.collect.ImmutableMap;
import io.ringkv.common.wire.DeletionIds;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Whether a bulk deletion can be undone.
 *
 * @param id for {@link Deletion#of} and {@code ringkv undelete}; empty if the deletion has no record
 * @param within for how long all its keys can be brought back; zero if they cannot. A disk that fills up, or later
 *     history beyond a shard's room, shortens that time
 * @param obstacle why they cannot; empty if they can
 */
public record UndoOffer(Optional<String> id, Duration within, Optional<String> obstacle) {
    static UndoOffer none(String obstacle) {
        return new UndoOffer(Optional.empty(), Duration.ZERO, Optional.of(obstacle));
    }

    static UndoOffer refused(long id, String obstacle) {
        return new UndoOffer(Optional.of(DeletionIds.format(id)), Duration.ZERO, Optional.of(obstacle));
    }

    public boolean isUndoable() {
        return obstacle.isEmpty();
    }

    /**
     * The fields with which the command line and the HTTP API report it. They have the id only if all keys can be
     * brought back.
     */
    public Map<String, Object> toJsonFields() {
        return obstacle.<Map<String, Object>>map(reason -> ImmutableMap.of("undoable", false, "undoObstacle", reason))
                .orElseGet(() ->
                        ImmutableMap.of("undoable", true, "undoId", id.orElseThrow(), "undoMillis", within.toMillis()));
    }
}
