/** Commands that change the cluster through its shard manager, and wait for what follows. */
@NullMarked
package io.ringkv.cli.admin;

import org.jspecify.annotations.NullMarked;
