/** The JSON API: its routes on the HTTP port, and the same operations as JSON lines. */
@NullMarked
package io.ringkv.gateway.api;

import org.jspecify.annotations.NullMarked;
