/** The version and the commit of this build. */
@NullMarked
package io.ringkv.support.build;

import org.jspecify.annotations.NullMarked;
