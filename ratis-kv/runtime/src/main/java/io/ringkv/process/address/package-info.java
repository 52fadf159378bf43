/** Changes of address: finds managers that have moved, and tells a process that has moved from a copy of it. */
@NullMarked
package io.ringkv.process.address;

import org.jspecify.annotations.NullMarked;
