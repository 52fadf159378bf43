/** Decides how long a request of a keyspace waits, so that a flood slows only its own keyspace. Pure. */
@NullMarked
package io.ringkv.fairness;

import org.jspecify.annotations.NullMarked;
