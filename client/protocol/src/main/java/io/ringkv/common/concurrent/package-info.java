/** Threads and futures, for all modules. Not API. */
@NullMarked
package io.ringkv.common.concurrent;

import org.jspecify.annotations.NullMarked;
