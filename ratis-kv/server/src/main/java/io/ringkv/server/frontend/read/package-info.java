/** The read path: waits until the requested consistency allows a read, then reads the store. */
@NullMarked
package io.ringkv.server.frontend.read;

import org.jspecify.annotations.NullMarked;
