package io.ringkv.bench.driver;

import io.ringkv.bench.Client;
import io.ringkv.bench.Step;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * A store and the way it is reached.
 *
 * @param name for {@code --stores}, the samples and the logs
 * @param title of its column
 * @param keyDivisor it holds this part of {@code --keys}
 * @param environment of its servers
 */
record Store(
        String name,
        String title,
        Program program,
        Client client,
        int servers,
        int keyDivisor,
        Map<String, String> environment) {
    private static final int KEYS_MIN = 100;

    /** What scripts/lib/bench-store.sh can install and start. */
    enum Program {
        RINGKV,
        BASELINE,
        ETCD,
        ZOOKEEPER,
        RHEAKV;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Three servers with default settings. */
    Store(String name, String title, Program program, Client client) {
        this(name, title, program, client, 3, 1, Map.of());
    }

    Store named(String newName, String newTitle) {
        return new Store(newName, newTitle, program, client, servers, keyDivisor, environment);
    }

    Store through(Client other) {
        return new Store(name, title, program, other, servers, keyDivisor, environment);
    }

    Store withServers(int count) {
        return new Store(name, title, program, client, count, keyDivisor, environment);
    }

    Store withKeyDivisor(int divisor) {
        return new Store(name, title, program, client, servers, divisor, environment);
    }

    Store with(Map<String, String> variables) {
        return new Store(name, title, program, client, servers, keyDivisor, variables);
    }

    /** The same store, from the release that {@code --baseline} names. */
    Store asBaseline() {
        return new Store("baseline", title + ", baseline", Program.BASELINE, client, servers, keyDivisor, environment);
    }

    boolean isRingKv() {
        return program == Program.RINGKV || program == Program.BASELINE;
    }

    /**
     * How long it runs under load before it is measured. Only code that a JIT compiler has not seen yet needs all of
     * {@code --warm-up}.
     */
    Duration warmUp(Options options, boolean isNew) {
        return options.time("--warm-up").dividedBy(isNew && program != Program.ETCD ? 1 : 6);
    }

    int keys(Options options) {
        return Math.max(KEYS_MIN, options.number("--keys") / keyDivisor);
    }

    /** Whether the step can be measured on this store. Otherwise its cells stay empty. */
    boolean supports(Step step) {
        boolean isJava = client == Client.JAVA || client == Client.JAVA_WITH_TLS;
        boolean isEtcd = client == Client.ETCD;
        return switch (step.operation()) {
            // A client of RheaKV starts several thread pools, so it is meant to be shared.
            case PUT, GET -> client != Client.RHEAKV || step.clients() == 1;
            case TRANSFER, UPDATE, LOCK, WATCH, PUT_BESIDE_WATCH, PUT_BESIDE_WATCHES -> isJava || isEtcd;
            case FOLLOW -> isRingKv();
            case TXN_ONE_SHARD, TXN_TWO_SHARDS, YCSB_A, YCSB_B, YCSB_C, QUEUE, RESTART, WIPE, BACKUP -> isJava;
            case COMPARE_AND_PUT,
                    LIST,
                    TENANT,
                    TENANT_BESIDE_PUTS,
                    TENANT_BESIDE_LISTS,
                    TENANT_BESIDE_WATCHES,
                    FAILOVER -> isEtcd;
            case TENANTS_PACED, TENANTS_IDLE -> isEtcd && isRingKv();
            case DISK, DAY, START -> true;
        };
    }
}
