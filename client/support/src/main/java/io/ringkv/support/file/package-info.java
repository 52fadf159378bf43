/** The capacity of a disk, and the file of access rules. */
@NullMarked
package io.ringkv.support.file;

import org.jspecify.annotations.NullMarked;
