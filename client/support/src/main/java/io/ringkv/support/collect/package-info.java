/** Collections that servers and managers share. */
@NullMarked
package io.ringkv.support.collect;

import org.jspecify.annotations.NullMarked;
