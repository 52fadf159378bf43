/** The definition of a healthy cluster. Pure; not API. */
@NullMarked
package io.ringkv.common.health;

import org.jspecify.annotations.NullMarked;
