/** The HTTP server: requests, responses, routes and the checks against requests of other origins. */
@NullMarked
package io.ringkv.gateway.http;

import org.jspecify.annotations.NullMarked;
