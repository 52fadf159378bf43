package io.ringkv.process.tls;

import io.ringkv.process.config.Config;
import io.ringkv.process.config.Origin;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import java.util.List;
import java.util.Locale;

/**
 * The settings by which TLS implies authentication, and their values.
 *
 * @param firstAdmins the users with the role admin that a cluster gets before it enables authentication by itself
 * @param areAdminsWritten whether the operator has named those
 * @param firstUsers the same without a role
 */
public record AuthConfig(Mode mode, List<String> firstAdmins, boolean areAdminsWritten, List<String> firstUsers) {
    /** The user of {@code admin.pem}. */
    static final String FIRST_ADMIN = "admin";

    /** The values of {@code auth.mode}. */
    public enum Mode {
        AUTO,
        REQUIRED,
        OPTIONAL
    }

    private static final Setting<String> MODE = Setting.of(
            "auth.mode",
            SettingTypes.oneOf("auto", "required", "optional"),
            "auto",
            "With required, a process whose tls.mode is require serves only members and users, and the cluster enables"
                    + " authentication by itself. With optional, it serves everybody until ringkv auth enable. With"
                    + " auto, it is required, unless tls.client-cert is required and there is no key.");
    private static final Setting<List<String>> FIRST_ADMINS = Setting.of(
            "auth.first-admins",
            SettingTypes.listOf(SettingTypes.text()),
            List.of(FIRST_ADMIN),
            "Admins who sign in by certificate. The cluster adds them before it enables authentication by itself."
                    + " The default applies only if RingKV has created all CAs of clients, and no keyspace has a user of"
                    + " that name, because others might otherwise hold such a certificate.");
    private static final Setting<List<String>> FIRST_USERS = Setting.of(
            "auth.first-users",
            SettingTypes.listOf(SettingTypes.text()),
            List.of(),
            "Like auth.first-admins, but without a role. That is enough to read the metrics.");

    static final Settings SETTINGS = Settings.of(MODE, FIRST_ADMINS, FIRST_USERS);
    static final AuthConfig DEFAULTS = new AuthConfig(Mode.AUTO, List.of(FIRST_ADMIN), false, List.of());

    /** Copies the lists. */
    public AuthConfig {
        firstAdmins = List.copyOf(firstAdmins);
        firstUsers = List.copyOf(firstUsers);
    }

    static AuthConfig of(Config config) {
        return new AuthConfig(
                Mode.valueOf(config.get(MODE).toUpperCase(Locale.ROOT)),
                config.get(FIRST_ADMINS),
                !config.origin(FIRST_ADMINS).equals(Origin.DEFAULT),
                config.get(FIRST_USERS));
    }
}
