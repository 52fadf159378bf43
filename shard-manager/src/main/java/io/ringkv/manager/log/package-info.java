/**
 * Codecs for the manager's log and snapshots (format 1). They are deliberately strict: anything that they do not fully
 * understand stops the member, because a member that skips what others apply is no longer a replica of them.
 */
@NullMarked
package io.ringkv.manager.log;

import org.jspecify.annotations.NullMarked;
