package io.ringkv.testing.arch.violations.client;

import io.ringkv.common.Feature;
import io.ringkv.common.migration.Migration;

/** Serves at a level that is only replayed. */
public final class AsksForLowLevel {
    boolean feature(int level) {
        return Feature.RANGES.isActive(level);
    }

    boolean migration(int level) {
        return Migration.isPending(level);
    }
}
