/** Keeps requests away from shards that have not been migrated. */
@NullMarked
package io.ringkv.server.frontend.migration;

import org.jspecify.annotations.NullMarked;
