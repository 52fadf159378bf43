/** The command that frees disk space on the servers. */
@NullMarked
package io.ringkv.cli.compact;

import org.jspecify.annotations.NullMarked;
