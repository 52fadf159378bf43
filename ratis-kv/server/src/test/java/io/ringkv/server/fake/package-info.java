/** Fakes for the frontend's dependencies, controlled by the test. */
@NullMarked
package io.ringkv.server.fake;

import org.jspecify.annotations.NullMarked;
