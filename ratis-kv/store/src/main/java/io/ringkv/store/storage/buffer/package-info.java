/** The write buffer that holds recent records on the heap, in front of a store. */
@NullMarked
package io.ringkv.store.storage.buffer;

import org.jspecify.annotations.NullMarked;
