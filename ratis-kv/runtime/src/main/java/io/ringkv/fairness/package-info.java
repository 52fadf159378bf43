/**
 * Decides how long a request of a keyspace or a background job waits, so that neither slows the other callers. Pure.
 */
@NullMarked
package io.ringkv.fairness;

import org.jspecify.annotations.NullMarked;
