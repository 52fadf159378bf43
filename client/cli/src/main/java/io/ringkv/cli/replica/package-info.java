/** The commands that look at individual replicas. */
@NullMarked
package io.ringkv.cli.replica;

import org.jspecify.annotations.NullMarked;
