/**
 * The leading manager's control loops, which monitor servers, make decisions and issue instructions. This layer sits
 * between the pure state and the gRPC services, uses neither Raft nor gRPC, and runs on one thread.
 */
@NullMarked
package io.ringkv.manager.control;

import org.jspecify.annotations.NullMarked;
