/** The Redis protocol, RESP2 and RESP3, for the commands on strings that RingKV can carry out. */
@NullMarked
package io.ringkv.gateway.resp;

import org.jspecify.annotations.NullMarked;
