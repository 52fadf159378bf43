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
        all.forEach(this::index);
    }

    private void index(Setting<?> setting) {
        String key = setting.key();
        checkArgument(byKey.put(key, setting) == null, "setting %s twice (expected: once)", key);
        String variable = setting.environmentName();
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

    /** The setting with this key, or null. */
    public @Nullable Setting<?> byKey(String key) {
        return byKey.get(key);
    }

    /** Whether this is the name of a group of settings, such as {@code raft}. */
    boolean isGroup(String name) {
        return byKey.keySet().stream().anyMatch(key -> key.startsWith(name + "."));
    }

    /** The setting with this environment variable, or null. */
    @Nullable
    Setting<?> byEnvironmentName(String name) {
        return byEnvironmentName.get(name);
    }

    /** The key that an unknown key probably means, or null if no key is similar. */
    public @Nullable String nearestKey(String unknown) {
        // A group name alone is a frequent slip; any of its keys shows the form.
        String inGroup = byKey.keySet().stream()
                .filter(key -> key.startsWith(unknown + "."))
                .findFirst()
                .orElse(null);
        return inGroup == null ? NearestName.find(unknown, byKey.keySet()) : inGroup;
    }

    /** The variable that an unknown variable probably means, or null if none is similar. */
    @Nullable
    String nearestEnvironmentName(String unknown) {
        return NearestName.find(unknown, byEnvironmentName.keySet());
    }
}
