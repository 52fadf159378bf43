/** Parsing and formatting of the text that both settings and the command line accept. */
@NullMarked
package io.ringkv.common.text;

import org.jspecify.annotations.NullMarked;
