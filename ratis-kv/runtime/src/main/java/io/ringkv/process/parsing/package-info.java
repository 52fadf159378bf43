/** Bounds requests before they are parsed. */
@NullMarked
package io.ringkv.process.parsing;

import org.jspecify.annotations.NullMarked;
