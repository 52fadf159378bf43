/** Tells which account of this machine is at the other end of a loopback connection. */
@NullMarked
package io.ringkv.process.account;

import org.jspecify.annotations.NullMarked;
