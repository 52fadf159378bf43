/** Stops a process whose cluster still runs an older release below feature level 7. */
@NullMarked
package io.ringkv.member.migration;

import org.jspecify.annotations.NullMarked;
