package io.ringkv.gateway;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.config.SettingType;
import io.ringkv.process.config.SettingTypes;

/**
 * The value of a setting that names a port of the gateway.
 *
 * @param kind how the port is chosen
 * @param number the port or, for {@link Kind#RELATIVE}, its distance from the base port
 */
public record PortSetting(Kind kind, int number) {
    public static final PortSetting OFF = new PortSetting(Kind.OFF, 0);
    static final PortSetting AUTO = new PortSetting(Kind.AUTO, 0);

    private static final int PORT_MAX = 65_535;

    /** How a port is chosen. */
    public enum Kind {
        /** It is not opened. */
        OFF,
        /** The usual distance from the base port, if that port is free. */
        AUTO,
        /** A distance from the base port. */
        RELATIVE,
        /** A number; 0 for any free port. */
        FIXED
    }

    /** The type of a setting; only one whose default is {@link #AUTO} accepts that value. */
    public record Type(boolean hasAuto) implements SettingType<PortSetting> {
        @Override
        public PortSetting parse(String text) {
            if (text.equals("off") || (hasAuto && text.equals("auto"))) {
                return text.equals("off") ? OFF : AUTO;
            }
            boolean isRelative = text.startsWith("+");
            int number = SettingTypes.integer(0, PORT_MAX).parse(text.substring(isRelative ? 1 : 0));
            return new PortSetting(isRelative ? Kind.RELATIVE : Kind.FIXED, number);
        }

        @Override
        public String format(PortSetting value) {
            return switch (value.kind) {
                case OFF -> "off";
                case AUTO -> "auto";
                case RELATIVE -> "+" + value.number;
                case FIXED -> Integer.toString(value.number);
            };
        }

        @Override
        public String expected() {
            return (hasAuto ? "auto, " : "") + "off, a port (0 for any free one), or +N for the base port + N";
        }
    }

    /** @throws RingKvException INVALID_CONFIG_VALUE if the port would be too high */
    int resolve(String setting, int basePort) {
        int port = kind == Kind.FIXED ? number : basePort + number;
        if (port > PORT_MAX) {
            throw new RingKvException(
                    ErrorCode.INVALID_CONFIG_VALUE,
                    setting + " is +" + number + ", which is port " + port + "; the maximum is " + PORT_MAX);
        }
        return port;
    }
}
