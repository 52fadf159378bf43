package io.ringkv.process.config;

import java.util.regex.Pattern;

/**
 * Recognizes the variables that Kubernetes sets for each service of a namespace, and Docker for each linked container.
 * They begin with the name of the service, so those of {@code ringkv} or {@code ringkv-managers} look like settings.
 */
final class ServiceVariables {
    private static final Pattern NAME =
            Pattern.compile(".*_SERVICE_(HOST|PORT(_.+)?)|.*_PORT_\\d+_(TCP|UDP|SCTP)(_.+)?|.*_ENV_.+");
    private static final Pattern URL = Pattern.compile("(tcp|udp|sctp)://.*");

    private ServiceVariables() {}

    /** The value decides where the name can also be a setting's: the service {@code ringkv-base} has a port too. */
    static boolean matches(String name, String value) {
        return NAME.matcher(name).matches()
                || (name.endsWith("_PORT") && URL.matcher(value).matches())
                || (name.endsWith("_NAME") && value.startsWith("/"));
    }
}
