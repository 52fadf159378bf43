package io.ringkv.rpc.support;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A network address, written as {@code localhost:7400}, {@code 10.0.0.1:7400} or {@code [::1]:7400}.
 *
 * @param host a host name or IP address; an IPv6 address has no brackets
 * @param port 0 to 65535; 0 lets a listener choose a free port and cannot be connected to
 */
public record HostPort(String host, int port) {

    private static final int MAX_PORT = 65_535;

    /** @throws IllegalArgumentException if the host is empty or the port out of range */
    public HostPort {
        Objects.requireNonNull(host, "host");
        checkArgument(host.indexOf('_') < 0, "host: \"%s\" (expected: a name without underscore)", host);
        if (host.isEmpty() || host.chars().anyMatch(c -> c <= ' ' || "/[]@?#".indexOf(c) >= 0)) {
            throw new IllegalArgumentException("host: \"" + host + "\" (expected: a name or an address)");
        }
        checkArgument(port >= 0 && port <= MAX_PORT, "port: %s (expected: 0 to %s)", port, MAX_PORT);
        try {
            // gRPC builds this URI when it connects. Reject hosts such as 10.0.0.300 now, not at that point.
            URI unused = new URI(null, null, host, port, null, null, null);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("host: \"" + host + "\" (expected: a name or an address)", e);
        }
    }

    /**
     * Parses the text form, which may also be written as a URL without a path: {@code http://localhost:7400/}.
     *
     * @throws RingKvException {@code ADDRESS_INVALID}
     */
    public static HostPort parse(String text) {
        String stripped = withoutScheme(text);
        int colon = stripped.lastIndexOf(':');
        if (colon < 1) {
            throw invalid(text, "has no port");
        }
        String host = stripped.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            throw invalid(text, "is an IPv6 address without brackets");
        }
        String port = stripped.substring(colon + 1);
        if (port.isEmpty() || port.length() > 5 || !port.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw invalid(text, "has a port that is not a number");
        }
        try {
            return new HostPort(host, Integer.parseInt(port));
        } catch (IllegalArgumentException e) {
            throw invalid(text, "has an invalid part: " + e.getMessage());
        }
    }

    private static String withoutScheme(String text) {
        String stripped = text.strip();
        int end = stripped.indexOf("://");
        if (end < 0) {
            return stripped;
        }
        String scheme = stripped.substring(0, end);
        if (scheme.equalsIgnoreCase("https")) {
            // Dropping the scheme would send in plain text what the user expects to be encrypted.
            throw invalid(text, "asks for TLS, which is turned on by giving a CA and not by the address");
        }
        if (!scheme.equalsIgnoreCase("http")) {
            throw invalid(text, "has a scheme other than http");
        }
        String address = stripped.substring(end + "://".length());
        int slash = address.indexOf('/');
        if (slash >= 0 && slash < address.length() - 1) {
            throw invalid(text, "has a path");
        }
        return slash < 0 ? address : address.substring(0, slash);
    }

    /** Parses the text form; null if it is not valid. */
    public static @Nullable HostPort parseOrNull(String text) {
        try {
            return parse(text);
        } catch (RingKvException invalid) {
            return null;
        }
    }

    /**
     * Reads a list, separated by commas; repetitions are dropped.
     *
     * @return at least one address, in the order written
     * @throws RingKvException {@code ADDRESS_INVALID}
     */
    public static List<HostPort> parseList(String text) {
        Set<HostPort> addresses = new LinkedHashSet<>();
        for (String part : text.split(",", -1)) {
            addresses.add(parse(part));
        }
        return List.copyOf(new ArrayList<>(addresses));
    }

    private static RingKvException invalid(String text, String problem) {
        return new RingKvException(ErrorCode.ADDRESS_INVALID, "The address \"" + text + "\" " + problem);
    }

    /** As a socket address; resolves the name, which may block. */
    public InetSocketAddress resolve() {
        return new InetSocketAddress(host, port);
    }

    /** The form that {@link #parse} reads. */
    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
