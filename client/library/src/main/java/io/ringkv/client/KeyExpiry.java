package io.ringkv.client;

import java.time.Duration;
import java.util.Optional;

/**
 * When an existing key expires.
 *
 * @param remaining the time left of its TTL or lease; empty if it never expires, and zero if it is about to be deleted
 * @param lease the lease that it is attached to
 */
public record KeyExpiry(Optional<Duration> remaining, Optional<LeaseId> lease) {}
