/** The file formats of import and export: detects the format of an input, and reads and writes its records. */
@NullMarked
package io.ringkv.cli.transfer.format;

import org.jspecify.annotations.NullMarked;
