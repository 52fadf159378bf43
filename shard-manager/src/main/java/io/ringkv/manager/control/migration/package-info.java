/** Decides how the managers raise a cluster from below feature level 7. */
@NullMarked
package io.ringkv.manager.control.migration;

import org.jspecify.annotations.NullMarked;
