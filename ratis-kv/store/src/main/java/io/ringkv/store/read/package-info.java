/** The interface through which queries read a replica's applied state. */
@NullMarked
package io.ringkv.store.read;

import org.jspecify.annotations.NullMarked;
