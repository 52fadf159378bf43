package io.ringkv.cli.command;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.DurationText;
import io.ringkv.common.text.TextEncoding;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The connection settings in a file of the user's configuration directory.
 *
 * @param endpoints empty if the file sets none
 * @param tls the paths of the TLS files, by key
 * @param credentials the values of {@code user}, {@code password-file} and {@code token-file}
 */
public record Profile(
        String endpoints, @Nullable Duration timeout, Map<String, String> tls, Map<String, String> credentials) {
    static final Profile NONE = new Profile("", null, Map.of(), Map.of());

    /** The name of the profile that applies unless another is named. */
    public static final String DEFAULT_NAME = "default";

    private static final int FILE_BYTES_MAX = 64 * 1024;

    /**
     * Reads a profile.
     *
     * @param name empty for the default profile, which need not exist
     * @throws RingKvException if the profile is missing or malformed
     */
    public static Profile read(String name, Map<String, String> environment) {
        String home = environment.getOrDefault("HOME", "");
        if (name.isEmpty()
                && home.isEmpty()
                && environment.getOrDefault("XDG_CONFIG_HOME", "").isEmpty()) {
            return NONE;
        }
        Path file = fileOf(name.isEmpty() ? DEFAULT_NAME : name, environment);
        if (!Files.exists(file)) {
            if (name.isEmpty()) {
                return NONE;
            }
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The profile \"" + name + "\" does not exist")
                    .advice("Create " + file + " with a line such as: endpoints = host1:7400,host2:7400")
                    .build();
        }
        Profile profile = parse(file, text(file).lines().toList(), home);
        if (profile.endpoints.isEmpty() && !name.isEmpty() && !name.equals(DEFAULT_NAME)) {
            // The command would go to some other cluster.
            throw invalid(file.toString(), "It sets no endpoints");
        }
        return profile;
    }

    /**
     * Where a profile is kept.
     *
     * @throws RingKvException if the name is a path, or the user has no configuration directory
     */
    public static Path fileOf(String name, Map<String, String> environment) {
        String home = environment.getOrDefault("HOME", "");
        String base = environment.getOrDefault("XDG_CONFIG_HOME", "");
        if (base.isEmpty() && home.isEmpty()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "A profile needs the variable HOME or XDG_CONFIG_HOME");
        }
        if (name.contains("/")) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "\"" + name + "\" is a path, not the name of a profile");
        }
        return (base.isEmpty() ? Path.of(home, ".config") : Path.of(base)).resolve("ringkv/profiles/" + name + ".conf");
    }

    private static String text(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(FILE_BYTES_MAX + 1);
            if (bytes.length > FILE_BYTES_MAX) {
                throw invalid(file.toString(), "It is larger than " + FILE_BYTES_MAX + " bytes");
            }
            return TextEncoding.decode(bytes);
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.CONFIG_FILE_UNREADABLE, "The profile " + file + " cannot be read", e);
        }
    }

    private static Profile parse(Path file, List<String> lines, String home) {
        Pattern assignment = Pattern.compile("([\\w.-]+)\\s*[=:]\\s*([\"']?)(.*)\\2");
        String endpoints = "";
        Duration timeout = null;
        Map<String, String> tls = new HashMap<>();
        Map<String, String> credentials = new HashMap<>();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).replaceFirst("#.*", "").strip();
            if (line.isEmpty()) {
                continue;
            }
            String place = file + ", line " + (i + 1) + ",";
            Matcher setting = assignment.matcher(line);
            if (!setting.matches()) {
                throw invalid(place, "The line does not have the form KEY = VALUE");
            }
            String value = setting.group(3);
            try {
                switch (setting.group(1)) {
                    case "endpoints" -> {
                        HostPort.parseList(withoutHttps(value));
                        endpoints = value;
                    }
                    case "timeout" -> timeout = DurationText.parse(value);
                    case "tls-ca", "tls-cert", "tls-key" -> tls.put(setting.group(1), pathOf(value, file, home));
                    case "user" -> credentials.put("user", value);
                    case "password-file", "token-file" -> credentials.put(setting.group(1), pathOf(value, file, home));
                    default -> throw new IllegalArgumentException("The key " + setting.group(1) + " is unknown");
                }
            } catch (RingKvException | IllegalArgumentException e) {
                throw invalid(place, String.valueOf(e.getMessage()));
            }
        }
        return new Profile(endpoints, timeout, Map.copyOf(tls), Map.copyOf(credentials));
    }

    /** Addresses may be written with this scheme once TLS is turned on. */
    static String withoutHttps(String addresses) {
        return addresses.replaceAll("(?i)https://", "http://");
    }

    /** A relative path begins in the directory of the profile. */
    private static String pathOf(String value, Path profile, String home) {
        checkArgument(!value.isEmpty(), "The path is empty");
        return value.equals(TlsFlags.OFF)
                ? value
                : profile.resolveSibling(value.startsWith("~/") ? home + value.substring(1) : value)
                        .toString();
    }

    private static RingKvException invalid(String place, String problem) {
        return RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                .sentence("The profile " + place + " is invalid")
                .reason(problem)
                .advice("A profile has the lines endpoints = HOST:PORT,... and, optionally, timeout = TIME,"
                        + " user = NAME, and password-file, token-file, tls-ca, tls-cert and tls-key = FILE")
                .build();
    }
}
