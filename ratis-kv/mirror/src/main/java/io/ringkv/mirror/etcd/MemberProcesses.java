package io.ringkv.mirror.etcd;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/**
 * Identifies the process of an etcd member. A restored or rebuilt etcd may have the same cluster id and member ids, but
 * a process that keeps running never goes back to an earlier state. Only its metrics tell when it has started.
 */
public final class MemberProcesses {
    private static final int TIMEOUT_MILLIS = 3_000;
    private static final int PAGE_BYTES_MAX = 4 << 20;
    private static final Pattern START = Pattern.compile("^process_start_time_seconds (\\S+)$", Pattern.MULTILINE);

    private final Optional<Supplier<SSLContext>> tls;

    /** @param tls empty if the members' client ports do not use TLS */
    public MemberProcesses(Optional<Supplier<SSLContext>> tls) {
        this.tls = tls;
    }

    /** Blocks. Returns 0 if the address does not serve the metrics of that member. */
    long idAt(String address, long memberId) {
        try {
            return idIn(metricsAt(address), memberId);
        } catch (IOException e) {
            // etcd may serve HTTP on another port. Its keys are then the only evidence.
            return 0;
        }
    }

    /** A proxy may answer with its own metrics, or with those of another member. */
    static long idIn(String metrics, long memberId) {
        String member = "etcd_server_id{server_id=\"" + Long.toHexString(memberId) + "\"} 1\n";
        Matcher start = START.matcher(metrics);
        return metrics.contains(member) && start.find()
                ? Hashing.sha256()
                        .hashString(member + start.group(1), StandardCharsets.UTF_8)
                        .asLong()
                : 0;
    }

    private String metricsAt(String address) throws IOException {
        URI page = URI.create((tls.isPresent() ? "https://" : "http://") + address + "/metrics");
        HttpURLConnection connection = (HttpURLConnection) page.toURL().openConnection(Proxy.NO_PROXY);
        if (connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(tls.orElseThrow().get().getSocketFactory());
        }
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        connection.setRequestProperty("Connection", "close");
        try (InputStream body = connection.getInputStream()) {
            return new String(body.readNBytes(PAGE_BYTES_MAX), StandardCharsets.UTF_8);
        } finally {
            connection.disconnect();
        }
    }
}
