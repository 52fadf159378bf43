/** Reads requests in place and writes replies, without protobuf message objects in between. */
@NullMarked
package io.ringkv.server.frontend.codec;

import org.jspecify.annotations.NullMarked;
