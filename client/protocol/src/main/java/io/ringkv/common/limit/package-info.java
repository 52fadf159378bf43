/** The hard limits of the protocol, and the checks that both clients and servers apply. */
@NullMarked
package io.ringkv.common.limit;

import org.jspecify.annotations.NullMarked;
