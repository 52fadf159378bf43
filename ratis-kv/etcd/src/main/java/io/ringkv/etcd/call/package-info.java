/** What the methods and the transports of the etcd port share: calls, their rights, their memory and their errors. */
@NullMarked
package io.ringkv.etcd.call;

import org.jspecify.annotations.NullMarked;
