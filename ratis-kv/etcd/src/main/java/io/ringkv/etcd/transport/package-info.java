/** Carries calls over gRPC and over JSON, on one port. */
@NullMarked
package io.ringkv.etcd.transport;

import org.jspecify.annotations.NullMarked;
