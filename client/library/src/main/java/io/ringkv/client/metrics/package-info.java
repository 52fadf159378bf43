/** The meters of a client's requests. */
@NullMarked
package io.ringkv.client.metrics;

import org.jspecify.annotations.NullMarked;
