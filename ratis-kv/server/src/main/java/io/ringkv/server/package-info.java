/** The KV server: client frontend, batching, the shard state machine, storage and replication. */
package io.ringkv.server;
