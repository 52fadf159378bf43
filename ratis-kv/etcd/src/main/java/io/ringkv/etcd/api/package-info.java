/** The methods of etcd's API, in terms of the operations of keyspace.proto. All run on the port's event loop. */
@NullMarked
package io.ringkv.etcd.api;

import org.jspecify.annotations.NullMarked;
