/** Changes of files and directories that survive a loss of power. */
@NullMarked
package io.ringkv.file;

import org.jspecify.annotations.NullMarked;
