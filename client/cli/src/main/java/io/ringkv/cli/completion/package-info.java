/** Tab completion for shells, generated from the commands. */
@NullMarked
package io.ringkv.cli.completion;

import org.jspecify.annotations.NullMarked;
