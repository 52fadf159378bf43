/** What clients and members need to know about the migration of data from below feature level 7. */
@NullMarked
package io.ringkv.common.migration;

import org.jspecify.annotations.NullMarked;
