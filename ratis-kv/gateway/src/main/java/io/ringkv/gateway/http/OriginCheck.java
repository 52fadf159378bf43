package io.ringkv.gateway.http;

import io.netty.util.NetUtil;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.net.Failures;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Keeps web pages of other origins from using the port through a user's browser. Browsers name the page in Origin or
 * Sec-Fetch-Site, which other clients do not send. A page can also point its own DNS name at this host and so become
 * the same origin (DNS rebinding); therefore Host must be a name that no stranger controls.
 */
public final class OriginCheck {
    private static final Set<String> HEALTH_PATHS = Set.of("/livez", "/readyz");
    private static final Pattern SCRIPT = Pattern.compile("/console/\\w+\\.js");

    private final List<String> allowedHosts;
    private final boolean servesDataOnGet;

    /** @param allowedHosts names besides addresses and localhost; a leading {@code *} matches any beginning */
    public OriginCheck(List<String> allowedHosts) {
        this(allowedHosts, true);
    }

    private OriginCheck(List<String> allowedHosts, boolean servesDataOnGet) {
        this.servesDataOnGet = servesDataOnGet;
        this.allowedHosts =
                allowedHosts.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList();
    }

    /**
     * For a port that reads and changes data only on POST. Browsers send Origin with every POST, so programs may use
     * any name.
     */
    public OriginCheck forPostedData() {
        return new OriginCheck(allowedHosts, false);
    }

    /** @throws RingKvException FORBIDDEN */
    void check(Request request) {
        String host = request.header("Host");
        String origin = request.header("Origin");
        if (host != null && (servesDataOnGet || origin != null) && !HEALTH_PATHS.contains(request.path())) {
            requireAllowed(host);
        }
        String site = request.header("Sec-Fetch-Site");
        boolean isOwnOrigin = origin == null
                || (host != null
                        && (origin.equalsIgnoreCase("http://" + host) || origin.equalsIgnoreCase("https://" + host)));
        // A proxy may have changed Host. Another origin cannot send the console's header, because its preflight is
        // refused.
        if (origin != null && !isOwnOrigin && origin.contains("://") && request.header("X-RingKV-Console") != null) {
            requireAllowed(origin.substring(origin.lastIndexOf('/') + 1));
            isOwnOrigin = true;
        }
        isOwnOrigin |= SCRIPT.matcher(request.path()).matches();
        boolean isOwnSite = site == null || site.equals("same-origin") || site.equals("none") || isLink(request);
        if (!isOwnOrigin || !isOwnSite) {
            throw new RingKvException(ErrorCode.FORBIDDEN, "The request comes from a web page of another origin");
        }
    }

    private void requireAllowed(String host) {
        if (!isAllowed(nameOf(host))) {
            throw RingKvException.builder(ErrorCode.FORBIDDEN)
                    .sentence("This process does not answer to the host name " + Failures.quoted(nameOf(host)))
                    .advice("Use its address, or add the name to the setting http.allowed-hosts")
                    .build();
        }
    }

    /** Other sites may link to pages, but not to data. */
    private static boolean isLink(Request request) {
        return request.method().equals("GET")
                && "document".equals(request.header("Sec-Fetch-Dest"))
                && !request.path().startsWith("/v1/");
    }

    private static String nameOf(String host) {
        int colon = host.lastIndexOf(':');
        String name = colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
        return (name.endsWith(".") ? name.substring(0, name.length() - 1) : name).toLowerCase(Locale.ROOT);
    }

    /** A name without a dot, such as that of a container, cannot be registered. */
    private boolean isAllowed(String name) {
        return name.indexOf('.') < 0
                || name.endsWith(".localhost")
                || NetUtil.isValidIpV4Address(name)
                || NetUtil.isValidIpV6Address(name)
                || allowedHosts.stream()
                        .anyMatch(known ->
                                known.startsWith("*") ? name.endsWith(known.substring(1)) : name.equals(known));
    }
}
