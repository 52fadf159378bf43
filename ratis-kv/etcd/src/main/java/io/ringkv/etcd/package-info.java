/** The port that serves a keyspace through etcd's v3 API. See docs/internals/keyspaces.md. */
@NullMarked
package io.ringkv.etcd;

import org.jspecify.annotations.NullMarked;
