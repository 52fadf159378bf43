/** The shard manager, which assigns the ring's shards to servers and carries out changes of that assignment. */
package io.ringkv.manager;
