/** Checks the rights of each operation, and binds what it creates to its user. */
@NullMarked
package io.ringkv.server.frontend.access;

import org.jspecify.annotations.NullMarked;
