/** Consistent cuts, the backup format and restores. Not API; see {@link io.ringkv.client.Backups}. */
@NullMarked
package io.ringkv.client.backup;

import org.jspecify.annotations.NullMarked;
