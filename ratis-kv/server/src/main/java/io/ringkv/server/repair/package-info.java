/** Lets a replica whose tables are damaged fetch the unreadable key ranges from its peers. */
@NullMarked
package io.ringkv.server.repair;

import org.jspecify.annotations.NullMarked;
