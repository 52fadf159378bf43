/** Reads the limits of this JVM. */
@NullMarked
package io.ringkv.jvm;

import org.jspecify.annotations.NullMarked;
