/** Process infrastructure shared by servers and managers: data directory, identity, ports, threads and shutdown. */
@NullMarked
package io.ringkv.process;

import org.jspecify.annotations.NullMarked;
