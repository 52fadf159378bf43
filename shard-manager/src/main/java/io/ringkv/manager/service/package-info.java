/** The manager's gRPC services. They validate and forward requests, and make no decisions. */
@NullMarked
package io.ringkv.manager.service;

import org.jspecify.annotations.NullMarked;
