package io.ringkv.support.build;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** The version and the commit that this software was built from. Thread-safe. */
public final class BuildVersion {
    /** Stands for a version or commit that is not known. */
    public static final String UNKNOWN = "unknown";

    private static final String CURRENT = load("build.properties", "version");
    // In the jar of ringkv-app, the last module: in this jar, each commit would make Maven recompile all modules.
    private static final String COMMIT = load("/io/ringkv/app/commit.properties", "commit");

    private BuildVersion() {}

    /** The version of the running code, for example {@code 0.1.0}. */
    public static String current() {
        return CURRENT;
    }

    /** The abbreviated Git commit; {@link #UNKNOWN} for a build without Git metadata, and outside the distribution. */
    public static String commit() {
        return COMMIT.matches("[0-9a-f]+") ? COMMIT : UNKNOWN;
    }

    /** What a process reports to others: {@code 0.1.0+1a2b3c4}, or only the version if the commit is unknown. */
    public static String withCommit() {
        return commit().equals(UNKNOWN) ? CURRENT : CURRENT + "+" + COMMIT;
    }

    private static String load(String resource, String key) {
        Properties properties = new Properties();
        try (InputStream in = BuildVersion.class.getResourceAsStream(resource)) {
            if (in != null) {
                properties.load(in);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read resource " + resource, e);
        }
        return properties.getProperty(key, UNKNOWN);
    }
}
