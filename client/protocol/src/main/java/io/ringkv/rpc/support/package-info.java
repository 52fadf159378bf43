/**
 * gRPC support shared by clients and servers: event loops, channels, addresses, a marshaller that avoids copies, and
 * the wire form of errors.
 *
 * <p>The generated messages and stubs are in {@code io.ringkv.rpc}.
 */
@NullMarked
package io.ringkv.rpc.support;

import org.jspecify.annotations.NullMarked;
