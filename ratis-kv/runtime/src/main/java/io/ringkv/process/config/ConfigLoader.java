package io.ringkv.process.config;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds a {@link Config} from flags, environment variables and a YAML file. A flag overrides the environment, the
 * environment overrides the file, and the file overrides the default. Not thread-safe.
 */
public final class ConfigLoader {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigLoader.class);

    private final Settings settings;
    private final Consumer<String> warnings;

    // The values of each source, by the key of their setting.
    private final Map<String, Given> file = new LinkedHashMap<>();
    private final Map<String, Given> environment = new LinkedHashMap<>();
    private final Map<String, Given> flags = new LinkedHashMap<>();

    /** An unparsed value, with the key or variable name under which it was given. */
    private record Given(String name, String text, Origin origin) {}

    /** Creates a loader that logs its warnings. */
    public ConfigLoader(Settings settings) {
        this(settings, warning -> LOG.warn("event=setting-warning {}", warning));
    }

    /** Creates a loader that passes each warning, as a sentence, to {@code warnings}. */
    public ConfigLoader(Settings settings, Consumer<String> warnings) {
        this.settings = settings;
        this.warnings = warnings;
    }

    /**
     * Adds the values of a YAML file. Keys may be dotted or nested.
     *
     * @throws RingKvException {@code CONFIG_FILE_UNREADABLE}, {@code UNKNOWN_CONFIG_KEY} or
     *     {@code INVALID_CONFIG_VALUE}
     */
    public ConfigLoader file(Path yaml) {
        YamlSource.read(yaml).forEach((key, value) -> {
            Origin origin = new Origin(Origin.Kind.FILE, yaml + " line " + value.line());
            Setting<?> setting = settings.byKey(key);
            if (setting == null && value.text().isEmpty() && settings.isGroup(key)) {
                return; // all of its settings are commented out
            }
            if (setting == null) {
                throw unknown(key, origin, settings.nearestKey(key));
            }
            file.put(key, new Given(key, value.text(), origin));
        });
        return this;
    }

    /**
     * Adds the values of environment variables. Names that do not begin with {@code RINGKV_} are ignored. A name that
     * does, but is no setting, causes only a warning, because platforms add variables that the operator did not choose.
     *
     * @param variables all variables, as of {@link System#getenv()}
     * @param foreign tells the names beginning with {@code RINGKV_} that are not settings of this process but of its
     *     launcher or another one
     */
    public ConfigLoader environment(Map<String, String> variables, Predicate<String> foreign) {
        List<String> ofServices = new ArrayList<>();
        // Sorted by name, so that the warnings always have the same order.
        new TreeMap<>(variables).forEach((name, text) -> {
            if (!Setting.isEnvironmentName(name) || foreign.test(name)) {
                return;
            }
            Setting<?> setting = settings.byEnvironmentName(name);
            if (ServiceVariables.matches(name, text)) {
                ofServices.add(printable(name));
            } else if (setting == null) {
                String nearest = settings.nearestEnvironmentName(name);
                warnings.accept(
                        "Ignoring the unknown variable " + printable(name) + ": this process has no such setting."
                                + (nearest == null ? "" : " Did you mean " + nearest + "?"));
            } else {
                Origin origin = new Origin(Origin.Kind.ENVIRONMENT, name);
                environment.put(setting.key(), new Given(name, text, origin));
            }
        });
        if (!ofServices.isEmpty()) {
            warnings.accept("Ignoring variables that describe a Kubernetes service or a Docker link: "
                    + String.join(", ", ofServices) + ".");
        }
        return this;
    }

    /**
     * Adds the values that another configuration was given for these settings, with their origins and a file's
     * precedence.
     */
    public ConfigLoader inherit(Config other) {
        for (Setting<?> setting : other.settings().all()) {
            if (!other.origin(setting).equals(Origin.DEFAULT)) {
                file.put(setting.key(), new Given(setting.key(), other.text(setting), other.origin(setting)));
            }
        }
        return this;
    }

    private static String printable(String name) {
        return name.replaceAll("\\p{Cc}", "?");
    }

    /**
     * Adds the values of command line flags.
     *
     * @param texts values by the key of their setting
     * @throws RingKvException {@code UNKNOWN_CONFIG_KEY}
     */
    public ConfigLoader flags(Map<String, String> texts) {
        texts.forEach((key, text) -> {
            Setting<?> setting = settings.byKey(key);
            if (setting == null) {
                throw unknown(key, new Origin(Origin.Kind.FLAG, key), settings.nearestKey(key));
            }
            Origin origin = new Origin(Origin.Kind.FLAG, setting.flagName());
            flags.put(key, new Given(key, text, origin));
        });
        return this;
    }

    /**
     * The configuration of everything added so far. Values that another one wins over are not checked.
     *
     * @throws RingKvException {@code INVALID_CONFIG_VALUE}, or the code of a bad name or address, naming key, value,
     *     origin and expected form
     */
    public Config load() {
        Map<String, Config.Entry<?>> entries = new HashMap<>();
        for (Setting<?> setting : settings.all()) {
            entries.put(setting.key(), entry(setting));
        }
        return new Config(settings, entries);
    }

    private <T> Config.Entry<T> entry(Setting<T> setting) {
        Given given = winner(setting.key());
        if (given == null) {
            return new Config.Entry<>(setting, setting.defaultValue(), Origin.DEFAULT);
        }
        try {
            T value = setting.type().parse(given.text().strip());
            if (value instanceof Path path && path.startsWith("~")) {
                warnings.accept("The setting " + given.name() + " (from " + given.origin() + ") uses "
                        + path.toAbsolutePath() + ", because it exists. To use the home directory, move it there.");
            }
            return new Config.Entry<>(setting, value, given.origin());
        } catch (IllegalArgumentException e) {
            // Scripts rely on the exit codes that a bad name and a bad address have everywhere else.
            ErrorCode code = e.getCause() instanceof RingKvException own ? own.code() : ErrorCode.INVALID_CONFIG_VALUE;
            throw RingKvException.builder(code)
                    .sentence(setting.key() + " cannot be \"" + given.text() + "\" (from " + given.origin() + ")")
                    .reason(String.valueOf(e.getMessage()))
                    .advice("Expected: " + setting.type().expected())
                    .cause(e)
                    .detail("key", setting.key())
                    .detail("value", given.text())
                    .detail("origin", given.origin())
                    .build();
        }
    }

    private @Nullable Given winner(String key) {
        Given flag = flags.get(key);
        if (flag != null) {
            return flag;
        }
        Given variable = environment.get(key);
        return variable == null ? file.get(key) : variable;
    }

    private static RingKvException unknown(String name, Origin origin, @Nullable String nearest) {
        RingKvException.Builder failure = RingKvException.builder(ErrorCode.UNKNOWN_CONFIG_KEY)
                .sentence("There is no setting " + name + " (from " + origin + ")")
                .detail("key", name)
                .detail("origin", origin);
        if (nearest != null) {
            failure.advice("Did you mean " + nearest + "?").detail("nearest", nearest);
        }
        return failure.build();
    }

    /** Returns the configuration in which every setting has its default. */
    public static Config defaults(Settings settings) {
        return new ConfigLoader(settings).load();
    }
}
