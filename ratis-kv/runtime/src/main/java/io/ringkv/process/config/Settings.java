package io.ringkv.process.config;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.support.text.NearestName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** All settings of one process, in the order in which they are documented. Immutable. */
public final class Settings {

    private final List<Setting<?>> all;
    private final Map<String, Setting<?>> byKey = new LinkedHashMap<>();
    private final Map<String, Setting<?>> byEnvironmentName = new TreeMap<>();

    private Settings(Collection<Setting<?>> settings) {
        this.all = List.copyOf(settings);
        for (Setting<?> setting : all) {
            setting.acceptedKeys().forEach(key -> index(key, setting));
        }
    }

    private void index(String key, Setting<?> setting) {
        checkArgument(byKey.put(key, setting) == null, "setting %s twice (expected: once)", key);
        String variable = Setting.environmentNameOf(key);
        Setting<?> other = byEnvironmentName.put(variable, setting);
        if (other != null) {
            throw new IllegalArgumentException("settings " + other.key() + " and " + setting.key()
                    + " share the environment variable " + variable);
        }
    }

    /**
     * These settings.
     *
     * @throws IllegalArgumentException if two have the same key or environment variable
     */
    public static Settings of(Setting<?>... settings) {
        return new Settings(List.of(settings));
    }

    /**
     * These settings followed by others.
     *
     * @throws IllegalArgumentException if two have the same key or environment variable
     */
    public Settings plus(Settings others) {
        List<Setting<?>> both = new ArrayList<>(all);
        both.addAll(others.all);
        return new Settings(both);
    }

    /** The settings in order. */
    public List<Setting<?>> all() {
        return all;
    }

    /** The setting with this current or former key, or null. */
    public @Nullable Setting<?> byKey(String key) {
        return byKey.get(key);
    }

    /** Whether this is the name of a group of settings, such as {@code raft}. */
    boolean isGroup(String name) {
        return byKey.keySet().stream().anyMatch(key -> key.startsWith(name + "."));
    }

    /** The setting with this current or former environment variable, or null. */
    @Nullable
    Setting<?> byEnvironmentName(String name) {
        return byEnvironmentName.get(name);
    }

    /** The current key of the setting that an unknown key probably means, or null if no key is similar. */
    public @Nullable String nearestKey(String unknown) {
        // A group name alone is a frequent slip; any of its keys shows the form.
        String inGroup = byKey.keySet().stream()
                .filter(key -> key.startsWith(unknown + "."))
                .findFirst()
                .orElse(null);
        String nearest = inGroup == null ? NearestName.find(unknown, byKey.keySet()) : inGroup;
        Setting<?> setting = nearest == null ? null : byKey.get(nearest);
        return setting == null ? null : setting.key();
    }

    /** The current variable of the setting that an unknown variable probably means, or null if none is similar. */
    @Nullable
    String nearestEnvironmentName(String unknown) {
        String nearest = NearestName.find(unknown, byEnvironmentName.keySet());
        Setting<?> setting = nearest == null ? null : byEnvironmentName.get(nearest);
        return setting == null ? null : setting.environmentName();
    }
}
