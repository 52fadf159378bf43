package io.ringkv.process.tls;

import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContext;
import io.netty.handler.ssl.SslContext;
import io.ringkv.common.error.RingKvException;
import io.ringkv.metrics.Samples;
import io.ringkv.process.account.OwnAccount;
import io.ringkv.rpc.TlsStatus;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.tls.OwnCertificate;
import io.ringkv.rpc.tls.PemFile;
import io.ringkv.rpc.tls.RenewedContext;
import io.ringkv.rpc.tls.TlsFiles;
import io.ringkv.rpc.tls.TlsMaterial;
import io.ringkv.support.text.LogText;
import io.ringkv.support.time.Scheduler;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Secures the ports and the outgoing connections of one server or manager, as its {@link TlsMode} says. Thread-safe.
 */
public final class ProcessTls {
    /** Leaves everything in plaintext, and admits everybody. */
    public static final ProcessTls OFF = forCommand(TlsConfig.OFF);

    private static final Logger LOG = LoggerFactory.getLogger(ProcessTls.class);
    private static final long RELOAD_MILLIS = 1_000;
    private static final long REFUSAL_LINE_MILLIS = 10_000;

    private final TlsConfig config;
    private final boolean isExposed;

    /** Null unless the process admits only the connections of this account. */
    private final @Nullable OwnAccount account;

    private final AtomicBoolean mayLogRefusal = new AtomicBoolean(true);
    private final @Nullable TlsFiles<Contexts> files;

    /** Each kind of port has its own context, so that a client's session cannot be resumed on a port for members. */
    private record Contexts(
            SslContext outgoing,
            SslContext peerPort,
            SslContext clientPort,
            SslContext gatewayPorts,
            TlsMaterial members,
            X509ExtendedTrustManager memberAuthorities,
            Instant expiry,
            Instant renewal) {}

    private ProcessTls(TlsConfig config, @Nullable String advertiseHost, boolean isExposed) {
        this.account = advertiseHost != null && config.mode() == TlsMode.OFF && !config.isModeWritten()
                ? OwnAccount.ofProcess().orElse(null)
                : null;
        this.config = config;
        this.isExposed = isExposed;
        this.files = config.mode() == TlsMode.OFF
                ? null
                : new TlsFiles<>(config.files(), content -> prepare(content, advertiseHost));
    }

    /**
     * Reloads the files every second, and renews a certificate that the process has issued, until the lane is closed.
     * New connections use the new content, and open ones are not affected.
     */
    public void reloadIn(Scheduler.Lane lane) {
        if (files != null) {
            lane.repeat(this::refresh, RELOAD_MILLIS);
        }
        if (files != null || account != null) {
            lane.repeat(() -> mayLogRefusal.set(true), REFUSAL_LINE_MILLIS);
        }
    }

    private void refresh() {
        Objects.requireNonNull(files).reload();
        // If the files are rejected because the CA has expired, no renewal can help.
        Instant now = Instant.now();
        if (now.isAfter(contexts().renewal) && now.isBefore(contexts().expiry)) {
            files.prepareAgain();
            LOG.info("event=tls-renewed next={}", contexts().renewal);
        }
    }

    /**
     * Reads the files for a process that listens.
     *
     * @throws RingKvException {@code TLS_FILE_INVALID}
     */
    public static ProcessTls open(TlsConfig config, String listenHost, String advertiseHost) {
        ProcessTls tls = new ProcessTls(config, advertiseHost, Exposure.isExposed(listenHost));
        if (config.mode() != TlsMode.OFF) {
            LOG.info(
                    "event=tls-enabled mode={} expires={} library={}",
                    config.mode().text(),
                    tls.contexts().expiry,
                    tls.contexts().clientPort instanceof OpenSslContext ? OpenSsl.versionString() : "JDK");
        }
        if (tls.isExposed && config.mode().acceptsPlaintext()) {
            LOG.warn(
                    "event=plaintext-accepted host={} advice=\"Whoever reaches this host can read and change all data;"
                            + " see docs/operate/security.md\"",
                    listenHost);
        }
        return tls;
    }

    /** Reads the files for a command that connects as a member but does not listen. */
    public static ProcessTls forCommand(TlsConfig config) {
        return new ProcessTls(config, null, false);
    }

    private Contexts prepare(Function<Path, PemFile> content, @Nullable String host) {
        List<X509Certificate> authorities =
                new ArrayList<>(content.apply(config.memberCaFile()).certificates());
        KeyConfig key = config.key();
        Instant now = Instant.now();
        TlsMaterial material;
        Instant expiry;
        if (key == null) {
            material = new TlsMaterial(
                    certificate(content, config.certificateFile(), config.keyFile()),
                    TlsMaterial.trusting(authorities));
            expiry = MemberCertificate.check(material, config, host);
        } else {
            CertificateAuthority authority = CertificateAuthority.read(
                    content.apply(config.memberCaFile()), content.apply(config.keyFile()), now, new SecureRandom());
            PemFile issued = PemFile.of(
                    config.keyFile(),
                    authority
                            .issueMember(key.hostsWith(host), now.plus(key.lifetime()))
                            .bothPem());
            material = new TlsMaterial(
                    OwnCertificate.of(config.keyFile(), issued, issued), TlsMaterial.trusting(authorities));
            Instant unused = MemberCertificate.check(material, config, host);
            // Only the CA needs an operator.
            expiry = authority.own().expiry();
        }
        OwnCertificate shown = material.own();
        if (config.hasPublicCertificate()) {
            shown = certificate(content, config.publicCertificateFile(), config.publicKeyFile());
            expiry = Collections.min(
                    List.of(expiry, MemberCertificate.checkPublic(shown, config.publicCertificateFile(), host)));
        }
        authorities.addAll(content.apply(config.caFile()).certificates());
        TlsMaterial members =
                new TlsMaterial(material.own(), new PeerTrust(material.trust(), config.memberNames(), this::refused));
        TlsMaterial clients =
                new TlsMaterial(shown, new PeerTrust(TlsMaterial.trusting(authorities), null, this::refused));
        ClientAuth clientAuth = config.requiresClientCertificate() ? ClientAuth.REQUIRE : ClientAuth.OPTIONAL;
        return new Contexts(
                members.memberContext(),
                members.serverContext(ClientAuth.REQUIRE, true),
                clients.serverContext(clientAuth, true),
                clients.serverContext(clientAuth, false),
                members,
                material.trust(),
                expiry,
                key == null ? Instant.MAX : now.plus(key.lifetime().dividedBy(2)));
    }

    private static OwnCertificate certificate(Function<Path, PemFile> content, Path certificate, Path key) {
        return OwnCertificate.of(certificate, content.apply(certificate), content.apply(key));
    }

    private void refused(X509Certificate certificate, CertificateException reason) {
        if (mayLogRefusal.getAndSet(false)) {
            LOG.warn(
                    "event=tls-certificate-refused subject=\"{}\" reason=\"{}\"",
                    LogText.escape(certificate.getSubjectX500Principal().getName()),
                    LogText.escape(String.valueOf(reason.getMessage())));
        }
    }

    private Contexts contexts() {
        return Objects.requireNonNull(files).current();
    }

    /** Returns the same loops, with channels that connect as a member. */
    public EventLoops outgoing(EventLoops loops) {
        return config.mode().connectsWithTls() ? loops.withTls(new RenewedContext(() -> contexts().outgoing)) : loops;
    }

    /** Secures a gRPC port for clients. */
    public void secureClientPort(NettyServerBuilder server) {
        if (files != null) {
            new GrpcHandshake(
                            fromMember -> fromMember && config.hasPublicCertificate()
                                    ? contexts().peerPort
                                    : contexts().clientPort,
                            this::identify,
                            acceptsPlaintext())
                    .applyTo(server);
        } else {
            server.protocolNegotiator(new CheckedPlaintext(this::admits));
        }
    }

    /** Secures a gRPC port that accepts only members. */
    public void securePeerPort(NettyServerBuilder server) {
        if (files != null) {
            new GrpcHandshake(fromMember -> contexts().peerPort, this::identify, acceptsPlaintext()).applyTo(server);
        } else {
            server.protocolNegotiator(new CheckedPlaintext(this::admits));
        }
    }

    /**
     * Secures a connection to a port of the gateway, before anything is read from it or written to it.
     *
     * @param speaksFirst whether the port will write before it has read
     * @param refuse answers a client that does not use TLS although it must, and closes the connection
     */
    public void secure(Channel connection, boolean speaksFirst, Consumer<RingKvException> refuse) {
        if (files != null) {
            new StreamHandshake(contexts().gatewayPorts, this::identify, acceptsPlaintext(), refuse)
                    .addTo(connection, speaksFirst);
        } else if (!admits(connection)) {
            // Past the pipeline, in which a protocol might read on for a graceful shutdown.
            connection.unsafe().close(connection.voidPromise());
        }
    }

    private boolean admits(Channel connection) {
        return admits(connection.localAddress(), connection.remoteAddress());
    }

    /** Whether an accepted connection may go on. */
    public boolean admits(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
        if (account == null || account.hasMade(local, remote)) {
            return true;
        }
        if (mayLogRefusal.getAndSet(false)) {
            LOG.info(
                    "event=connection-refused port={} reason=\"It is from another account, or was closed at once\""
                            + " advice=\"To serve other accounts, run ringkv init, and pass --key\"",
                    local);
        }
        return false;
    }

    /** The latest certificates for connections between members; null without TLS. */
    public @Nullable Supplier<TlsMaterial> members() {
        return files == null ? null : () -> contexts().members;
    }

    /** The names that the operator has added to the certificate of this process. */
    public List<String> hosts() {
        KeyConfig key = config.key();
        return key == null ? List.of() : key.hosts();
    }

    public boolean hasClusterKey() {
        return config.key() != null;
    }

    public TlsMode mode() {
        return config.mode();
    }

    boolean acceptsPlaintext() {
        return config.mode().acceptsPlaintext();
    }

    /** Attaches the peer's identity to a session whose handshake has succeeded. */
    void identify(SSLSession session) {
        try {
            X509Certificate[] chain = Stream.of(session.getPeerCertificates())
                    .map(X509Certificate.class::cast)
                    .toArray(X509Certificate[]::new);
            new PeerIdentity(
                            true,
                            isMember(chain),
                            CertificateNames.userName(chain[0]),
                            IssueTime.of(chain[0]).toEpochMilli(),
                            CertificateNames.keyspaceIds(chain[0]))
                    .attachTo(session);
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            new PeerIdentity(true, false, null).attachTo(session);
        }
    }

    private boolean isMember(X509Certificate[] chain) {
        boolean hasName = CertificateNames.isMember(chain[0], config.memberNames());
        try {
            if (hasName && !config.memberCaFile().equals(config.caFile())) {
                // The handshake of a client port accepts the CAs of clients too.
                contexts().memberAuthorities.checkClientTrusted(chain, "UNKNOWN");
            }
            return hasName;
        } catch (CertificateException e) {
            return false;
        }
    }

    /** What {@code ringkv doctor} checks. */
    public TlsStatus status() {
        TlsStatus.Builder status = TlsStatus.newBuilder()
                .setMode(config.mode().text())
                .setExposed(isExposed)
                .setAudience(audience());
        if (files != null) {
            status.setExpiryEpochSeconds(contexts().expiry.getEpochSecond()).setReloadProblem(files.problem());
        }
        return status.build();
    }

    private TlsStatus.Audience audience() {
        if (config.requiresAuthentication()) {
            return TlsStatus.Audience.USERS;
        }
        if (config.requiresClientCertificate() && !acceptsPlaintext()) {
            return TlsStatus.Audience.CERTIFICATE_HOLDERS;
        }
        return account == null ? TlsStatus.Audience.EVERYBODY : TlsStatus.Audience.OWN_ACCOUNT;
    }

    /** Adds the metrics. */
    public void sample(Samples samples) {
        TlsStatus status = status();
        samples.gauge(
                "ringkv_tls_expiry_timestamp_seconds",
                "When the certificate of this process or its CA expires; 0 without TLS",
                status.getExpiryEpochSeconds());
        samples.gauge(
                "ringkv_tls_reload_rejected",
                "1 while the TLS files are invalid and their former content is in use",
                status.getReloadProblem().isEmpty() ? 0 : 1);
    }
}
