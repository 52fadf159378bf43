/** The ledger: the durable record of which replicas this server hosts or has hosted. */
@NullMarked
package io.ringkv.server.replica.ledger;

import org.jspecify.annotations.NullMarked;
