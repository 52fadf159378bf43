package io.ringkv.cli.command;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.support.build.BuildVersion;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Mixin;

/** Base class of commands that talk to a cluster. Opens a client for the command and closes it afterwards. */
public abstract class ClientCommand extends RingKvTask {
    /** Default timeout of one operation. */
    protected static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(30);

    @Mixin
    private final ConnectionOptions connectionOptions = new ConnectionOptions();

    @Mixin
    private final CredentialOptions credentialOptions = new CredentialOptions();

    private Profile profile = Profile.NONE;
    private Optional<Credentials> credentials = Optional.empty();

    @Override
    protected int run(Console console) throws Exception {
        profile = connectionOptions.profile(context().environment());
        credentials = connectionOptions.credentials(credentialOptions, context());
        RingKvClient client = context().connector().apply(clientOptions().build());
        try {
            MemberNames.resolve(spec(), () -> statusForNames(client));
            return run(client, console);
        } finally {
            if (!context().keepClient()) {
                client.close();
            }
        }
    }

    private ClusterStatus statusForNames(RingKvClient client) {
        Duration timeout = timeout().compareTo(LOOKUP_TIMEOUT) < 0 ? timeout() : LOOKUP_TIMEOUT;
        return client.blocking().status(ReadOptions.defaults().withTimeout(timeout));
    }

    /** Does the work with an open client. */
    protected abstract int run(RingKvClient client, Console console) throws Exception;

    /** Timeout of one operation. */
    protected final Duration timeout() {
        Duration own = defaultTimeout();
        Duration saved = profile.timeout();
        // A profile's timeout is meant for single operations, and must not cut a long wait short.
        return connectionOptions.timeout(
                saved != null && (own.equals(DEFAULT_TIMEOUT) || saved.compareTo(own) > 0) ? saved : own);
    }

    /** The timeout to use without {@code --timeout}. */
    protected Duration defaultTimeout() {
        return DEFAULT_TIMEOUT;
    }

    /**
     * Returns the shard map. The client waits for its first one only for the default time, so this repeats that for a
     * longer timeout that the user has set.
     */
    protected final ShardMap shardMap(RingKvClient client) {
        Duration given = connectionOptions.timeout(Objects.requireNonNullElse(profile.timeout(), DEFAULT_TIMEOUT));
        for (long waits = given.dividedBy(DEFAULT_TIMEOUT); ; waits--) {
            try {
                return client.blocking().shardMap();
            } catch (RingKvException e) {
                if (waits <= 1 || e.code() != ErrorCode.NO_ENDPOINT_REACHABLE) {
                    throw e;
                }
            }
        }
    }

    /** Asks the manager, and waits for its answer up to the command's timeout. */
    protected final Answer ask(RingKvClient client, Question.Builder question)
            throws InterruptedException, ExecutionException {
        return client.admin().ask(question.build(), timeout()).get();
    }

    private Optional<TlsOptions> tls() {
        return connectionOptions.tls(context().environment());
    }

    /** Starts a loop for channels to single processes, which are secured and signed in like those of the client. */
    protected final EventLoops startLoops(String name) {
        EventLoops loops = ClientTls.apply(tls(), () -> EventLoops.start(1, name));
        return credentials
                .map(found -> loops.withAuthorization(found::authorization))
                .orElse(loops);
    }

    /** The client's options. Sessions are one-shot, because a command writes little and then exits. */
    protected ClientOptions.Builder clientOptions() {
        String endpoints = connectionOptions.endpoints(context().environment());
        Optional<TlsOptions> tls = tls();
        ClientOptions.Builder options = ClientOptions.builder();
        tls.ifPresent(options::tls);
        credentials.ifPresent(options::credentials);
        return options.endpoints(tls.isPresent() ? Profile.withoutHttps(endpoints) : endpoints)
                .software("ringkv-cli " + BuildVersion.current())
                .oneShot(true);
    }
}
