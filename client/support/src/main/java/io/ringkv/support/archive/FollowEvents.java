package io.ringkv.support.archive;

import io.ringkv.common.error.RingKvException;
import java.time.Instant;
import java.util.List;

/** Is called from several threads. */
public interface FollowEvents {
    void point(int number, Instant time);

    /** Precedes each point, with the mirrors that it lacks because they were closed. */
    default void closedMirrors(List<String> names) {}

    /** There will be no new point until keys have been copied again. */
    void gap(String description);

    /** A request has failed, and will be repeated. */
    void failed(RingKvException failure);
}
