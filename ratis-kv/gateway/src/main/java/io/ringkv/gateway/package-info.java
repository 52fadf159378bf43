/** The HTTP, JSON lines and Redis ports of a server or manager: their settings and wiring. */
@NullMarked
package io.ringkv.gateway;

import org.jspecify.annotations.NullMarked;
