/** The text of sizes, log fields and suggested names, for settings, logs and the command line. */
@NullMarked
package io.ringkv.support.text;

import org.jspecify.annotations.NullMarked;
