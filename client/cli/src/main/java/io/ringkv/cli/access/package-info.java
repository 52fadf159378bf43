/** The commands for users, roles and authentication. */
@NullMarked
package io.ringkv.cli.access;

import org.jspecify.annotations.NullMarked;
