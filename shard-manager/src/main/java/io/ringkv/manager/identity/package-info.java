/** A manager's identity and its data directory, which only one process may use at a time. */
@NullMarked
package io.ringkv.manager.identity;

import org.jspecify.annotations.NullMarked;
