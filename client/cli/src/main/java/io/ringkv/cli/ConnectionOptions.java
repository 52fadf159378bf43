package io.ringkv.cli;

import io.ringkv.client.ClientOptions;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that tell a command how to reach the cluster. */
public final class ConnectionOptions {
    public static final String ENDPOINTS_VARIABLE = "RINGKV_ENDPOINTS";

    @Option(
            names = "--endpoints",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "HOST:PORT,...",
            description = "Addresses of servers or managers of the cluster; one reachable address is enough. Default: "
                    + ENDPOINTS_VARIABLE + " if set, otherwise ports 7400, 7410 and 7420 on this machine.")
    private String endpoints = "";

    @Option(
            names = "--timeout",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "TIME",
            description = "Timeout of one operation, such as 500ms, 5s or 2m. Default: 5s; longer for commands "
                    + "that wait or transfer a lot of data.")
    private @Nullable Duration timeout;

    /** Returns the endpoints from the flag, from the environment or the defaults, in that order of precedence. */
    public String endpoints(Map<String, String> environment) {
        if (!endpoints.isBlank()) {
            return endpoints;
        }
        String variable = environment.getOrDefault(ENDPOINTS_VARIABLE, "");
        return variable.isBlank() ? ClientOptions.DEFAULT_ENDPOINTS : variable;
    }

    /** Returns the value of {@code --timeout}, or the given default if the flag is absent. */
    public Duration timeout(Duration otherwise) {
        return timeout == null ? otherwise : timeout;
    }
}
