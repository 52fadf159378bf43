/** Reads the limits and the age of this JVM. */
@NullMarked
package io.ringkv.jvm;

import org.jspecify.annotations.NullMarked;
