package io.ringkv.client;

import java.time.Duration;

/**
 * A lease that has not ended.
 *
 * @param id its id
 * @param ttl the time for which each renewal extends it
 * @param remaining the time until it expires unless it is renewed
 */
public record LeaseStatus(LeaseId id, Duration ttl, Duration remaining) {}
