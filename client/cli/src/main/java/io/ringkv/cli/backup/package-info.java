/** Consistent cuts, the backup format, and the tools that write and restore backups. */
@NullMarked
package io.ringkv.cli.backup;

import org.jspecify.annotations.NullMarked;
