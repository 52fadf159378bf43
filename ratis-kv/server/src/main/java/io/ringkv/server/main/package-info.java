/** Assembles a KV server from its settings, starts it and shuts it down. */
package io.ringkv.server.main;
