package io.ringkv.app;

import static io.ringkv.cli.command.RingKvTask.refuseIf;

import com.ibm.etcd.api.AuthenticateRequest;
import io.grpc.ManagedChannel;
import io.ringkv.cli.command.CliContext;
import io.ringkv.cli.command.SecretInput;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.etcd.EtcdSource;
import io.ringkv.mirror.etcd.MemberProcesses;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.tls.TlsMaterial;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that tell a command how to reach a running etcd. */
final class EtcdOptions {
    @Option(
            names = "--from-etcd",
            paramLabel = "ENDPOINTS",
            description = "Client addresses or URLs of etcd, separated by commas.")
    private String endpoints = "";

    @Option(names = "--etcd-ca-file", paramLabel = "FILE", description = "Connect to etcd with TLS, and trust this CA.")
    private @Nullable Path ca;

    @Option(names = "--etcd-cert-file", paramLabel = "FILE", description = "The client certificate for etcd.")
    private @Nullable Path certificate;

    @Option(names = "--etcd-key-file", paramLabel = "FILE", description = "The key of that certificate.")
    private @Nullable Path key;

    @Option(names = "--etcd-user", paramLabel = "USER", description = "Sign in to etcd as this user.")
    private String user = "";

    @Option(
            names = "--etcd-password-file",
            paramLabel = "FILE",
            description = "Read that user's password from this file. Default: a prompt.")
    private String passwordFile = "";

    /** Empty if the option is absent. */
    String endpoints() {
        return endpoints.strip();
    }

    /** Runs an action with connections to these members. */
    <T> T with(String members, Duration timeout, CliContext context, Function<EtcdSource, T> action) {
        List<HostPort> addresses = Stream.of(members.split(",", -1))
                .map(member -> HostPort.parse(
                        member.strip().replaceFirst("^https?://", "").replaceFirst("/$", "")))
                .toList();
        AuthenticateRequest credentials = credentials(context);
        Optional<TlsOptions> tls = tls(members);
        MemberProcesses processes =
                new MemberProcesses(tls.map(options -> ClientTls.renewed(options, TlsMaterial::jdkContext)));
        try (EventLoops loops = ClientTls.apply(tls, () -> EventLoops.start(1, "etcd-source"))) {
            List<ManagedChannel> channels = addresses.stream()
                    .map(address -> Channels.open(address, loops, loops.group()))
                    .toList();
            try {
                return action.apply(
                        new EtcdSource(members, channels, processes, credentials, timeout, NanoClock.system()));
            } finally {
                channels.forEach(ManagedChannel::shutdownNow);
            }
        }
    }

    private AuthenticateRequest credentials(CliContext context) {
        if (user.isEmpty()) {
            return AuthenticateRequest.getDefaultInstance();
        }
        return AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(
                        passwordFile.isEmpty()
                                ? SecretInput.prompt(
                                        "Password of " + user + " in etcd", "Use --etcd-password-file", context)
                                : SecretInput.read(passwordFile, context))
                .build();
    }

    private Optional<TlsOptions> tls(String members) {
        refuseIf(
                (certificate == null) != (key == null) || (ca == null && (key != null || members.startsWith("https:"))),
                "TLS to etcd needs --etcd-ca-file, and a client certificate needs both --etcd-cert-file and --etcd-key-file");
        return Optional.ofNullable(ca)
                .map(trusted -> new TlsOptions(trusted, Optional.ofNullable(certificate), Optional.ofNullable(key)));
    }
}
