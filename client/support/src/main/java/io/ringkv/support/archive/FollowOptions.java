package io.ringkv.support.archive;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a run.
 *
 * @param keep null for what the archive has stored, or else 7 days. A run that ends at once then deletes nothing
 * @param timeout of each request
 * @param once whether to end at the first new point
 */
public record FollowOptions(Duration pointEvery, @Nullable Duration keep, Duration timeout, boolean once) {}
