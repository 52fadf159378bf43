/** Collections for state that has many entries, and changes in few at a time. */
@NullMarked
package io.ringkv.common.collect;

import org.jspecify.annotations.NullMarked;
