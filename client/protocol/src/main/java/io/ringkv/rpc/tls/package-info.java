/** Reads certificates and keys, and makes TLS contexts of them that follow changes of the files. */
@NullMarked
package io.ringkv.rpc.tls;

import org.jspecify.annotations.NullMarked;
