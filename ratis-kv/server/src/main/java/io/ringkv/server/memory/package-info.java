/** How a server divides its memory. Pure. */
package io.ringkv.server.memory;
