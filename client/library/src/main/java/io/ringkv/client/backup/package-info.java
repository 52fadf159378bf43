/** Consistent cuts and the backup format. Not API; see {@link io.ringkv.client.Backups}. */
@NullMarked
package io.ringkv.client.backup;

import org.jspecify.annotations.NullMarked;
