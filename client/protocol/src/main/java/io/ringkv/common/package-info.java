/**
 * Types shared by clients and servers: ids, the ring, the shard map, errors and limits. Depends on no other RingKV
 * package except the generated protocol classes.
 */
package io.ringkv.common;
