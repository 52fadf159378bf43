package io.ringkv.cli.command;

import io.ringkv.client.Credentials;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.support.file.AccessRulesFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say who runs a command. No option takes a secret itself. */
public final class CredentialOptions {
    /** Hands the credentials of a shell to its commands. */
    public static final String AUTHORIZATION_VARIABLE = "RINGKV_AUTHORIZATION";

    private static final String USER = "user";
    private static final String PASSWORD = "password";
    private static final String PASSWORD_FILE = "password-file";
    private static final String TOKEN = "token";
    private static final String TOKEN_FILE = "token-file";

    @Option(
            names = "--user",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "NAME",
            description = "Sign in as this user. The password comes from --password-file, RINGKV_PASSWORD or a prompt. "
                    + "Default: RINGKV_USER, or the profile's.")
    private String user = "";

    @Option(
            names = "--password-file",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "FILE",
            description = "Read the password from this file. Default: RINGKV_PASSWORD_FILE, or the profile's.")
    private String passwordFile = "";

    @Option(
            names = "--token-file",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "FILE",
            description =
                    "Sign in with the token in this file. Default: RINGKV_TOKEN, RINGKV_TOKEN_FILE, or the profile's.")
    private String tokenFile = "";

    @Option(
            names = "--member-data",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "DIR",
            description = "Sign in to a plaintext cluster as the server or manager that has this data directory.")
    private @Nullable Path memberData;

    /** The credentials from the flags and the environment. */
    public Optional<Credentials> resolve(CliContext context) {
        return resolve(context, Map.of(), false);
    }

    /**
     * The first source that names a user or a token decides who signs in. The password may come from any source that
     * does not name another user.
     *
     * @param profile its settings by key
     * @param isProfileNamed whether a flag has named the profile, which then precedes the environment
     */
    Optional<Credentials> resolve(CliContext context, Map<String, String> profile, boolean isProfileNamed) {
        if (memberData != null) {
            return Optional.of(ofMember(memberData));
        }
        Map<String, String> flags = Map.of(USER, user, PASSWORD_FILE, passwordFile, TOKEN_FILE, tokenFile);
        Map<String, String> variables = new HashMap<>();
        for (String key : List.of(USER, PASSWORD, PASSWORD_FILE, TOKEN, TOKEN_FILE)) {
            String name = "RINGKV_" + key.toUpperCase(Locale.ROOT).replace('-', '_');
            variables.put(key, context.environment().getOrDefault(name, ""));
        }
        variables.put(AUTHORIZATION_VARIABLE, context.environment().getOrDefault(AUTHORIZATION_VARIABLE, ""));
        List<Map<String, String>> sources =
                isProfileNamed ? List.of(flags, profile, variables) : List.of(flags, variables, profile);
        for (Map<String, String> source : sources) {
            String shell = source.getOrDefault(AUTHORIZATION_VARIABLE, "");
            if (!shell.isEmpty()) {
                return Optional.of(Credentials.header(shell));
            }
            String token = secret(source, TOKEN, TOKEN_FILE, context);
            if (token != null) {
                return Optional.of(Credentials.token(token.strip()));
            }
            String name = source.getOrDefault(USER, "");
            if (!name.isEmpty()) {
                return Optional.of(Credentials.password(name, password(name, sources, context)));
            }
        }
        if (!passwordFile.isEmpty()) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "--password-file needs --user or RINGKV_USER");
        }
        return Optional.empty();
    }

    private static String password(String name, List<Map<String, String>> sources, CliContext context) {
        for (Map<String, String> source : sources) {
            String owner = source.getOrDefault(USER, "");
            String password =
                    owner.isEmpty() || owner.equals(name) ? secret(source, PASSWORD, PASSWORD_FILE, context) : null;
            if (password != null) {
                return password;
            }
        }
        return SecretInput.prompt("Password of " + name, "Use --password-file or RINGKV_PASSWORD", context);
    }

    private static @Nullable String secret(Map<String, String> source, String key, String fileKey, CliContext context) {
        String value = source.getOrDefault(key, "");
        String file = source.getOrDefault(fileKey, "");
        if (!value.isEmpty()) {
            return value;
        }
        return file.isEmpty() ? null : SecretInput.read(file, context);
    }

    /** The way back for an operator who has lost the admin's password but can read a data directory. */
    private static Credentials ofMember(Path directory) {
        try {
            return Credentials.header(String.valueOf(
                    AuthHeaders.member(AccessRulesFile.read(directory).getMemberSecret())));
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                    .sentence("The file " + AccessRulesFile.NAME + " in " + directory + " cannot be read")
                    .cause(e)
                    .advice("Name the data directory of a server or manager, and run the command as its owner")
                    .build();
        }
    }
}
