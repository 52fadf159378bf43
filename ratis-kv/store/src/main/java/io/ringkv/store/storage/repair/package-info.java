/** Builds a store from the readable blocks of a damaged one and from other copies of its records. */
@NullMarked
package io.ringkv.store.storage.repair;

import org.jspecify.annotations.NullMarked;
