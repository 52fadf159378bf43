package io.ringkv.common;

import java.nio.file.Path;
import java.util.Objects;

/** Finds the scripts, docs and configuration files that tests check. */
public final class SourceTree {
    /** The root of the source tree, as an absolute path. */
    public static final Path ROOT = Path.of(Objects.requireNonNull(
                    System.getProperty("ringkv.root"), "set -Dringkv.root to the root of the source tree"))
            .toAbsolutePath()
            .normalize();

    private SourceTree() {}

    /** A file or directory, given relative to the root. */
    public static Path path(String relative) {
        return ROOT.resolve(relative);
    }
}
