/** The command that creates a cluster. */
@NullMarked
package io.ringkv.cli.cluster;

import org.jspecify.annotations.NullMarked;
