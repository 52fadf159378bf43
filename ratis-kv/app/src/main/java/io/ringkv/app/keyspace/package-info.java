/** The subcommands of {@code ringkv keyspace}. */
@NullMarked
package io.ringkv.app.keyspace;

import org.jspecify.annotations.NullMarked;
