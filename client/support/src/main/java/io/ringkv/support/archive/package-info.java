/** Continuous backup: writes an archive, and reads the state at one of its points. Not API. */
@NullMarked
package io.ringkv.support.archive;

import org.jspecify.annotations.NullMarked;
