package io.ringkv.server.engine;

import org.jspecify.annotations.Nullable;

/**
 * The parameters of one scan page, with limits already validated and defaulted.
 *
 * @param start first key, inclusive; empty to start at the beginning
 * @param end end key, exclusive; null to scan to the end
 * @param limit maximum number of entries, 1 or more
 * @param byteLimit the page ends after about this many bytes of keys and values; at least one entry is returned
 * @param keysOnly whether to omit the values
 */
public record ScanRange(byte[] start, byte @Nullable [] end, int limit, int byteLimit, boolean keysOnly) {}
