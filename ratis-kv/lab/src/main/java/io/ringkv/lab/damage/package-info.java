/** Damages the files of stopped members, and makes the members find that damage. */
@NullMarked
package io.ringkv.lab.damage;

import org.jspecify.annotations.NullMarked;
