package io.ringkv.etcd;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.gateway.PortSetting;
import io.ringkv.gateway.net.Failures;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The etcd ports of a server, of which there are none by default.
 *
 * @param hasFairShares whether the server slows busy keyspaces, also at its shards and without a port of its own
 */
public record EtcdConfig(Map<EtcdConnection.Port, PortSetting> ports, String version, boolean hasFairShares) {
    private static final PortSetting.Type PORT_TYPE = new PortSetting.Type(false);

    private static final Setting<PortSetting> PORT = Setting.of(
            "etcd.port", PORT_TYPE, PortSetting.OFF, "Port for etcd's v3 API over gRPC and JSON, such as 2379.");
    private static final Setting<String> KEYSPACE = Setting.of(
            "etcd.keyspace",
            SettingTypes.text(),
            KeyspaceMessages.DEFAULT_NAME,
            "The keyspace that etcd.port serves, except to users who have their own. Only the keyspace named default is created automatically.");
    private static final Setting<List<String>> KEYSPACE_PORTS = Setting.of(
            "etcd.keyspace-ports",
            SettingTypes.listOf(SettingTypes.text()),
            List.of(),
            "Further ports for etcd's API, each for one keyspace, such as events=2479 or patroni=+8.");

    /**
     * Kubernetes trusts progress reports from 3.5.13 on, kubeadm 1.34 requires 3.5.24, and Patroni cannot parse a
     * suffix.
     */
    private static final Setting<String> VERSION = Setting.of(
            "etcd.version",
            SettingTypes.text(),
            "3.5.24",
            "The version of etcd that the ports report, for installers that require a minimum. It changes no behaviour.");

    private static final Setting<String> FAIR_SHARES = Setting.of(
            "etcd.fair-shares",
            SettingTypes.oneOf("on", "off"),
            "on",
            "Whether this server slows its busiest keyspaces while the others suffer from them, in its etcd ports and at the shards that it leads.");

    public static final Settings SETTINGS = Settings.of(PORT, KEYSPACE, KEYSPACE_PORTS, VERSION, FAIR_SHARES);

    /** Reads the values from a configuration that includes {@link #SETTINGS}. */
    public static EtcdConfig of(Config config) {
        Map<EtcdConnection.Port, PortSetting> ports = new LinkedHashMap<>();
        if (!KeyspaceMessages.isName(config.get(KEYSPACE))) {
            throw invalid("etcd.keyspace", config.get(KEYSPACE), "the name of a keyspace");
        }
        ports.put(new EtcdConnection.Port(config.get(KEYSPACE), true), config.get(PORT));
        for (String pair : config.get(KEYSPACE_PORTS)) {
            if (!add(ports, pair.split("=", 2))) {
                throw invalid("etcd.keyspace-ports", pair, "KEYSPACE=PORT, with each keyspace once");
            }
        }
        ports.values().removeIf(PortSetting.OFF::equals);
        if (!config.get(VERSION).matches("[0-9]+[.][0-9]+[.][0-9]+")) {
            throw invalid("etcd.version", config.get(VERSION), "three numbers, such as 3.5.24");
        }
        return new EtcdConfig(
                Collections.unmodifiableMap(ports),
                config.get(VERSION),
                config.get(FAIR_SHARES).equals("on"));
    }

    private static boolean add(Map<EtcdConnection.Port, PortSetting> ports, String[] pair) {
        try {
            return pair.length == 2
                    && KeyspaceMessages.isName(pair[0].strip())
                    && ports.put(new EtcdConnection.Port(pair[0].strip(), false), PORT_TYPE.parse(pair[1].strip()))
                            == null;
        } catch (IllegalArgumentException notAPort) {
            return false;
        }
    }

    private static RingKvException invalid(String setting, String value, String expected) {
        return new RingKvException(
                ErrorCode.INVALID_CONFIG_VALUE, setting + " has " + Failures.quoted(value) + "; expected " + expected);
    }
}
