/** Finds violations of the placement rules and plans their repair. Pure. */
@NullMarked
package io.ringkv.manager.placement.repair;

import org.jspecify.annotations.NullMarked;
