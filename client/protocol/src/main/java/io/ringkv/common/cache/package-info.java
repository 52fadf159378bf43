/** The cache that both clients and servers use. See docs/guide/cache.md. */
@NullMarked
package io.ringkv.common.cache;

import org.jspecify.annotations.NullMarked;
