/** Durable file operations, for all modules. Not API. */
@NullMarked
package io.ringkv.common.file;

import org.jspecify.annotations.NullMarked;
