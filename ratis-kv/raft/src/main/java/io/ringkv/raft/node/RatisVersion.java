package io.ringkv.raft.node;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.List;
import java.util.Properties;

/**
 * Refuses a Ratis that the workarounds were not checked against. They rely on private fields, thread names and the
 * order of calls, so another version can link and run, and still lose writes. Before you change the versions here,
 * follow docs/internals/ratis.md#upgrading-ratis.
 */
public final class RatisVersion {
    private static final String RATIS = "3.3.1";
    private static final String THIRD_PARTY = "1.1.0";

    /** This module only holds counters and timers, so its version cannot endanger the data. */
    private static final String METRICS_MODULE = "Apache Ratis Metrics Default Implementation";

    /** Every Ratis module has this file, so a mix of versions shows too (Ratis: {@code VersionInfo}). */
    private static final String RATIS_FILE = "ratis-version.properties";

    private static final String THIRD_PARTY_FILE =
            "META-INF/maven/org.apache.ratis/ratis-thirdparty-misc/pom.properties";

    private RatisVersion() {}

    /**
     * Checks the Ratis modules on the class path.
     *
     * @throws RingKvException {@code UNSUPPORTED_LIBRARY}
     */
    public static void check() {
        check(RatisVersion.class.getClassLoader());
    }

    static void check(ClassLoader loader) {
        try {
            List<URL> modules = Collections.list(loader.getResources(RATIS_FILE));
            if (modules.isEmpty()) {
                throw new RingKvException(
                        ErrorCode.UNSUPPORTED_LIBRARY,
                        "The version of Apache Ratis is unknown, because the class path has no " + RATIS_FILE
                                + ". RingKV requires " + RATIS);
            }
            for (URL module : modules) {
                require("Apache Ratis", RATIS, module);
            }
            // Tools that merge jars may drop this file.
            for (URL module : Collections.list(loader.getResources(THIRD_PARTY_FILE))) {
                require("ratis-thirdparty-misc", THIRD_PARTY, module);
            }
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.UNSUPPORTED_LIBRARY, "The version of Apache Ratis cannot be read", e);
        }
    }

    private static void require(String library, String checked, URL file) throws IOException {
        Properties properties = new Properties();
        try (InputStream in = file.openStream()) {
            properties.load(in);
        }
        String found = properties.getProperty("version", "of an unknown version");
        if (!found.equals(checked) && !METRICS_MODULE.equals(properties.getProperty("name"))) {
            throw RingKvException.builder(ErrorCode.UNSUPPORTED_LIBRARY)
                    .sentence("The class path has " + library + " " + found + " (" + file
                            + "), but RingKV's workarounds for Ratis were checked only against " + checked)
                    .detail("found", found)
                    .detail("required", checked)
                    .build();
        }
    }
}
