/**
 * Connections to servers: one per server, with a batch stream for small requests and another for large requests and
 * scans. Requests queued during one event loop iteration are sent as one frame; nothing is sent from a caller's thread.
 *
 * <p>Runs on the client's event loop. Handles requests and replies, but knows nothing about shards, sessions or
 * retries.
 */
@NullMarked
package io.ringkv.client.connection;

import org.jspecify.annotations.NullMarked;
