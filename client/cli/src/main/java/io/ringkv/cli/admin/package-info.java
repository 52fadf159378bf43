/** Commands that change the cluster through the shard manager, and optionally wait for the change to finish. */
@NullMarked
package io.ringkv.cli.admin;

import org.jspecify.annotations.NullMarked;
