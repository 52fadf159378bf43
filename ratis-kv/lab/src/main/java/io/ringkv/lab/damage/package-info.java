/** Damages the files of stopped members. */
@NullMarked
package io.ringkv.lab.damage;

import org.jspecify.annotations.NullMarked;
