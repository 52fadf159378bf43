/** The subcommands of {@code ringkv keyspace}. */
@NullMarked
package io.ringkv.cli.keyspace;

import org.jspecify.annotations.NullMarked;
