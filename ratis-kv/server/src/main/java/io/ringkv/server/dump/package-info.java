/** Reads the replicas of a stopped server, and the lost ones of a running server, without changing their files. */
@NullMarked
package io.ringkv.server.dump;

import org.jspecify.annotations.NullMarked;
