/** The backup command, and the output of commands that read backups. */
@NullMarked
package io.ringkv.cli.backup;

import org.jspecify.annotations.NullMarked;
