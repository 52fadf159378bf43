/** The records of a replica: write buffers over tables that are written once, and the manifest that names them. */
@NullMarked
package io.ringkv.store.storage.table;

import org.jspecify.annotations.NullMarked;
