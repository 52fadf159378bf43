/** The port's state for each keyspace that it serves. Confined to the port's event loop. */
@NullMarked
package io.ringkv.etcd.keyspace;

import org.jspecify.annotations.NullMarked;
