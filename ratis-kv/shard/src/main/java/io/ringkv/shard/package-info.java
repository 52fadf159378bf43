/**
 * The state machine of a shard as pure logic: what is stored, how a log entry changes it, and the outcome of each
 * operation. It uses no clock, randomness, threads or I/O, so the same entries give the same state on every replica.
 *
 * <p>This package has the state and its records. Each of these layers uses only those before it: {@code history},
 * {@code write}, the packages of the other operations, and {@code apply}.
 */
@NullMarked
package io.ringkv.shard;

import org.jspecify.annotations.NullMarked;
