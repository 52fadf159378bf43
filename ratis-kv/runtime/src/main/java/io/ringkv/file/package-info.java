/** Changes of files that survive a loss of power, and what the platform allows and adds. */
@NullMarked
package io.ringkv.file;

import org.jspecify.annotations.NullMarked;
