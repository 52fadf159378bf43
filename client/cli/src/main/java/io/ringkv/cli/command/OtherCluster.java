package io.ringkv.cli.command;

import com.google.common.collect.Maps;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.TlsOptions;
import io.ringkv.support.build.BuildVersion;
import java.util.Map;
import java.util.Optional;

/**
 * The connection of a command to a second cluster. It takes no flag or variable of the first, so that no secret goes to
 * the wrong one.
 */
public final class OtherCluster {
    private OtherCluster() {}

    /**
     * Returns the options of a client of that cluster.
     *
     * @param endpoints empty for those of the profile
     * @param profile has the TLS files and the credentials; empty for none
     */
    public static ClientOptions options(String endpoints, String profile, CliContext context) {
        Profile saved = profile.isEmpty() ? Profile.NONE : Profile.read(profile, context.environment());
        CliContext bare = new CliContext(
                context.in(),
                context.out(),
                context.err(),
                Maps.filterKeys(context.environment(), "RINGKV_IN_TERMINAL"::equals),
                context.outTerminal(),
                context.errTerminal(),
                context.connector(),
                false);
        Optional<TlsOptions> tls = new TlsFlags().resolve(Map.of("RINGKV_DEFAULT_KEY", ""), saved);
        ClientOptions.Builder options = ClientOptions.builder();
        tls.ifPresent(options::tls);
        new CredentialOptions().resolve(bare, saved.credentials(), true).ifPresent(options::credentials);
        String addresses = endpoints.isEmpty() ? saved.endpoints() : endpoints;
        return options.endpoints(tls.isPresent() ? Profile.withoutHttps(addresses) : addresses)
                .software("ringkv-cli " + BuildVersion.current())
                .oneShot(true)
                .build();
    }
}
