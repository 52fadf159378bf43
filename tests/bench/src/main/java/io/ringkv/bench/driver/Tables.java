package io.ringkv.bench.driver;

import static io.ringkv.bench.driver.Table.Schedule.ALONE;
import static io.ringkv.bench.driver.Table.Schedule.COLD;
import static io.ringkv.bench.driver.Table.Schedule.ONE_AT_A_TIME;
import static io.ringkv.bench.driver.Table.Schedule.SIDE_BY_SIDE;

import io.ringkv.bench.Client;
import io.ringkv.bench.Step;
import io.ringkv.bench.driver.Store.Program;
import io.ringkv.bench.driver.Table.Column;
import io.ringkv.bench.driver.Table.Row;
import io.ringkv.bench.driver.Table.Schedule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Defines all tables. Stateless. */
final class Tables {
    /** Those of the performance page. Tables that share a store follow each other, so that it warms up only once. */
    static final List<String> PUBLISHED =
            List.of("etcd tenants day peak transactions clients backup one-core servers tls start".split(" ", -1));

    static final List<String> UNPUBLISHED =
            List.of("memory shards watches ycsb redis keyspace jit jit-one-node jit-one-core compare".split(" ", -1));

    private static final String DEFAULTS =
            "--rounds 3 --window 2 --warm-up 120 --keys 100000 --value-bytes 128 --values compressible --memory off --base-port 30000";

    private static final Store RINGKV = new Store("ringkv", "RingKV", Program.RINGKV, Client.JAVA);
    private static final Store ETCD = new Store("etcd", "etcd", Program.ETCD, Client.ETCD);
    private static final Store ZOOKEEPER = new Store("zookeeper", "ZooKeeper", Program.ZOOKEEPER, Client.ZOOKEEPER);
    private static final Store RHEAKV = new Store("rheakv", "RheaKV", Program.RHEAKV, Client.RHEAKV);
    private static final Store ETCD_PORT =
            RINGKV.named("ringkv-etcd", "RingKV, etcd port").through(Client.ETCD);
    private static final Store REDIS_PORT =
            RINGKV.named("ringkv-redis", "RingKV, Redis port").through(Client.REDIS);
    private static final Store TLS =
            RINGKV.named("ringkv-tls", "RingKV, TLS and a token").through(Client.JAVA_WITH_TLS);

    private static final Store ONE_NODE = RINGKV.named("one-node", "One node").withServers(1);
    private static final Store ONE_CORE = ONE_NODE.named("one-core", "One node with one core and 2 GiB")
            .with(Map.of("BENCH_CORES", "1", "RINGKV_MEMORY", "2g"));

    private Tables() {}

    /** Returns a table with the options applied; throws IllegalArgumentException if they do not fit it. */
    static Table named(String name, Options given) {
        Builder table = new Builder(name, given);
        return (switch (name) {
                    case "day" -> day(table);
                    case "memory" -> memory(table);
                    case "peak" -> peak(table);
                    case "shards" -> shards(table);
                    case "servers" -> servers(table);
                    case "clients" -> clients(table);
                    case "transactions" -> transactions(table);
                    case "watches" -> watches(table);
                    case "backup" -> backup(table);
                    case "one-core" -> oneCore(table);
                    case "tenants" -> tenants(table);
                    case "ycsb" -> ycsb(table);
                    case "redis" -> redis(table);
                    case "tls" -> putsAndGets(table).of(SIDE_BY_SIDE, RINGKV, TLS);
                    case "start" -> start(table);
                    case "etcd" -> etcd(table);
                    case "keyspace" -> keyspace(table);
                    case "jit" -> jit(table, RINGKV, ONE_AT_A_TIME, "--rounds 1 --window 20");
                    case "jit-one-node" -> jit(table, ONE_NODE, SIDE_BY_SIDE, "--rounds 7 --window 3");
                    case "jit-one-core" -> jit(table, ONE_CORE, SIDE_BY_SIDE, "--rounds 7 --window 3");
                    case "compare" -> compare(table);
                    default ->
                        throw new IllegalArgumentException("there is no table '" + name + "'; the tables are "
                                + String.join(", ", PUBLISHED) + ", " + String.join(", ", UNPUBLISHED));
                })
                .selected();
    }

    private static Table day(Builder table) {
        table.defaults(
                "--stores ringkv-etcd,etcd --rounds 1 --window 12 --warm-up 210 --rate 500 --keys 20000 --value-bytes 1024 --values random");
        Map<String, String> memory = Map.of("RINGKV_MEMORY", "2g");
        return table.step("day")
                .row("Failed calls in the first " + table.options.text("--window") + " s", "first.failed", "")
                .row("Median in the steady phase", "steady.p50", "ms")
                .row("p99 in the steady phase", "steady.p99", "ms")
                .row("Cores that the members used in the steady phase", "steady.cores", "")
                .row("Failed calls in a rolling restart", "restart.failed", "")
                .row("p99 in the rolling restart", "restart.p99", "ms")
                .row("Longest graceful shutdown", "restart.stop", "s")
                .row("Longest time from a restart until ready", "restart.ready", "s")
                .row("Failed calls in a backup, a split, a repair and a move", "upkeep.failed", "")
                .row("p99 meanwhile", "upkeep.p99", "ms")
                .row("Failed calls in three crashes", "crashes.lost", "")
                .row("Slowest call in the crashes", "crashes.max", "ms")
                .row("Peak: calls per second of 1024 callers", "peak.rate", "")
                .row("Successful calls per second when twice as many are due", "overload.rate", "")
                .row("p99 in the second window after that overload", "recovered.p99", "ms")
                .of(
                        COLD,
                        RINGKV.named("ringkv", "RingKV, Java client").with(memory),
                        ETCD_PORT.through(Client.ETCD_BALANCED).with(memory),
                        ETCD.through(Client.ETCD_BALANCED));
    }

    private static Table memory(Builder table) {
        return table.defaults(
                        "--rounds 3 --window 60 --warm-up 240 --memory 1g --keys 2100000 --value-bytes 4096 --values random")
                .rate("Gets per second", "get:256")
                .row("Read from the device per get", "read", "KiB")
                .rate("Overwrites per second", "put:256")
                .row("Read per overwrite by all replicas, with merges", "read", "KiB")
                .row("Written per overwrite by all replicas, with merges", "written", "KiB")
                .step("disk")
                .row("Peak disk space, as a multiple of the data", "multiple", "")
                .step("restart")
                .row("From `kill -9` of all nodes under load until they serve again", "seconds", "s")
                .step("wipe")
                .row("Repair of a wiped node, at half of that rate of overwrites", "seconds", "s")
                .step("queue")
                .row("Written per item taken from a queue, with the puts that fill it", "written", "KiB")
                .step("backup")
                .row("Full backup", "seconds", "s")
                .row("Size of an incremental backup after 1 % of the keys changed", "percent", "%")
                .of(ONE_AT_A_TIME, RINGKV, RHEAKV);
    }

    private static Table peak(Builder table) {
        table.defaults("--stores ringkv,etcd --warm-up 300");
        for (String operation : List.of("put", "get")) {
            String rate = (operation.equals("put") ? "Puts" : "Gets") + " per second, ";
            table.rate(rate + "256 callers on one client", operation + ":256")
                    .row("p99 of those " + operation + "s", "p99", "ms")
                    .row("Servers' CPU time for each of them", "cpu", "µs")
                    .rate(rate + "64 callers on one client", operation + ":64")
                    .rate(rate + "64 separate clients", operation + ":64:64")
                    .rate(rate + "one caller", operation + ":1");
        }
        return table.of(ALONE, RINGKV, RHEAKV, ZOOKEEPER, ETCD);
    }

    private static Table shards(Builder table) {
        Stream<Store> stores = Stream.of("2", "8", "24")
                .map(count -> RINGKV.named("shards-" + count, count + " shards")
                        .with(Map.of("RINGKV_INITIAL_SHARDS", count, "RINGKV_INITIAL_AUTO_SPLIT", "off")));
        return table.rate("Puts per second, 256 callers", "put:256")
                .row("Servers' CPU time per put", "cpu", "µs")
                .of(ALONE, stores.toArray(Store[]::new));
    }

    private static Table servers(Builder table) {
        // The launcher would otherwise give the nodes of a small cluster larger heaps than the rest.
        Stream<Store> stores = IntStream.rangeClosed(1, 5)
                .mapToObj(count -> RINGKV.named("nodes-" + count, Integer.toString(count))
                        .withServers(count)
                        .with(Map.of("RINGKV_CLUSTER_PROCESSES", "5")));
        return table.defaults("--keys 10000")
                .rate("Puts per second, 32 callers", "put:32")
                .row("Servers' CPU time per put", "cpu", "µs")
                .rate("Gets per second, 32 callers", "get:32")
                .row("Servers' CPU time per get", "cpu", "µs")
                .of(ALONE, stores.toArray(Store[]::new))
                .plottedBy("Nodes");
    }

    private static Table clients(Builder table) {
        List<Column> columns = IntStream.of(2, 8, 32, 128)
                .mapToObj(count -> new Column(Integer.toString(count), RINGKV, ":" + count + ":" + count))
                .toList();
        return table.rate("Puts per second", "put")
                .row("p99 of a put", "p99", "ms")
                .rate("Gets per second", "get")
                .row("p99 of a get", "p99", "ms")
                .of(ALONE, columns)
                .plottedBy("Clients");
    }

    private static Table transactions(Builder table) {
        return table.defaults("--warm-up 240")
                .median("A transaction with two puts to one shard, median", "txn-one-shard:1")
                .median("A transaction with puts to two shards, median", "txn-two-shards:1")
                .rate("Transfers per second among 1000 accounts, 64 callers", "transfer:64")
                .row("p99 of a transfer", "p99", "ms")
                .rate("Updates per second of one key, one caller", "update:1")
                .rate("Updates per second of one key, 64 callers", "update:64")
                .rate("Acquisitions per second of one lock, 50 callers", "lock:50")
                .of(ALONE, RINGKV, ETCD);
    }

    private static Table watches(Builder table) {
        return table.median("From sending a put to its event at one watcher, median", "watch:1")
                .median("From sending a put to its event at each of 1000 watchers, median", "watch:1000")
                .row("The same, p99", "p99", "ms")
                .rate("Puts per second with history, 64 callers", "put:64")
                .rate("The same beside 10 000 idle watches", "put-beside-watches:64")
                .of(ALONE, RINGKV, ETCD);
    }

    private static Table backup(Builder table) {
        return table.defaults("--rounds 1 --window 12 --warm-up 110")
                .step("follow:256")
                .row("Puts per second of 256 callers, alone", "alone.rate", "")
                .row("In the five windows after `backup create`", "after.rate", "")
                .row("Share of the rate alone", "after.share", "%")
                .row("Beside `backup follow`", "follow.rate", "")
                .row("Share of the higher of the first two rates", "follow.share", "%")
                .row("p99 of those puts", "follow.p99", "ms")
                .row("Beside one native watch", "watch.rate", "")
                .row("Share of the same rate", "watch.share", "%")
                .of(ONE_AT_A_TIME, RINGKV.named("ringkv", "Native keys"), ETCD_PORT.named("ringkv-etcd", "A keyspace"));
    }

    private static Table oneCore(Builder table) {
        return putsAndGets(table.defaults("--warm-up 240"))
                .rate("Puts per second, 64 separate clients", "put:64:64")
                .rate("Gets per second, 64 separate clients", "get:64:64")
                .of(ALONE, ONE_CORE);
    }

    private static Table ycsb(Builder table) {
        return table.defaults("--window 20")
                .rate("Operations per second in A, 50 % reads", "ycsb-a:64")
                .row("p99 in A", "p99", "ms")
                .rate("Operations per second in B, 95 % reads", "ycsb-b:64")
                .row("p99 in B", "p99", "ms")
                .rate("Operations per second in C, only reads", "ycsb-c:64")
                .row("p99 in C", "p99", "ms")
                .of(ALONE, RINGKV);
    }

    private static Table redis(Builder table) {
        for (String operation : List.of("put", "get")) {
            String rate = (operation.equals("put") ? "Writes" : "Reads") + " per second, ";
            table.rate(rate + "one caller", operation + ":1")
                    .rate(rate + "64 clients", operation + ":64:64")
                    .rate(rate + "16 clients with 16 calls in flight each", operation + ":256:16");
        }
        return table.of(ALONE, REDIS_PORT, RINGKV.named("ringkv", "RingKV, Java client"));
    }

    private static Builder putsAndGets(Builder table) {
        return table.rate("Puts per second, 256 callers", "put:256")
                .rate("Gets per second, 256 callers", "get:256")
                .median("A single caller's put, median", "put:1")
                .median("A single caller's get, median", "get:1");
    }

    private static Table start(Builder table) {
        return table.defaults("--rounds 1 --window 21")
                .step("start")
                .row("From the launch until the first write", "seconds", "s")
                .row("Resident memory of an idle process", "resident", "MiB")
                .row("Share of a core that an idle process uses", "cpu", "%")
                .of(
                        COLD,
                        RINGKV.named("ringkv", "Three nodes"),
                        ONE_NODE,
                        ETCD.named("etcd", "One etcd member").withServers(1));
    }

    private static Table etcd(Builder table) {
        return table.defaults("--warm-up 180")
                .rate("Puts per second, 64 callers", "put:64")
                .row("p99 of those puts", "p99", "ms")
                .rate("Linearizable ranges of one key per second, 64 callers", "get:64")
                .row("p99 of those ranges", "p99", "ms")
                .rate("Compare-and-puts per second, 64 callers", "compare-and-put:64")
                .row("p99 of those transactions", "p99", "ms")
                .median("Listing all keys in pages of 500", "list")
                .median("From sending a put to its event at each of 1000 watchers, median", "watch:1000")
                .row("The same, p99", "p99", "ms")
                .of(ALONE, ETCD_PORT, ETCD);
    }

    private static Table tenants(Builder table) {
        return table.defaults("--window 4")
                .step("tenants-idle")
                .row("Resident memory of a node", "resident", "MiB")
                .row("Share of a core that an idle node uses", "cpu", "%")
                .step("tenants-paced:1")
                .row(
                        "Cores that the nodes use for 500 calls a second in one keyspace, without the JIT compiler",
                        "cores",
                        "")
                .step("tenants-paced:1000")
                .row("The same, spread over 1000 keyspaces", "cores", "")
                .step("tenant:4")
                .row("p99 of a tenant's puts, alone", "p99", "ms")
                .step("tenant-beside-puts:4")
                .row("The same, while another tenant floods puts", "p99", "ms")
                .step("tenant-beside-lists:4")
                .row("The same, while it floods lists", "p99", "ms")
                .step("tenant-beside-watches:4")
                .row("The same, while it floods 1000 watchers with events", "p99", "ms")
                .of(ALONE, ETCD_PORT, ETCD);
    }

    private static Table keyspace(Builder table) {
        table.defaults("--rounds 3 --window 15 --warm-up 60 --keys 1580000 --value-bytes 8192 --values random");
        Stream<Store> stores = Stream.of(
                        ETCD_PORT.named("large", ""),
                        ETCD_PORT.named("small", "").withKeyDivisor(158))
                .map(store -> store.named(store.name(), Report.whole(store.keys(table.options)) + " keys"));
        return table.rate("Gets per second, 64 callers", "get:64")
                .rate("Puts per second, 64 callers", "put:64")
                .step("failover")
                .row("From `kill -9` of the leader until a put succeeds", "seconds", "s")
                .of(ONE_AT_A_TIME, stores.toArray(Store[]::new));
    }

    /**
     * Three starts with the paced compilers and one with the JVM's own. Single nodes alternate, because the machine's
     * speed drifts by more than the difference. Clusters run alone, because nine idle nodes would take too much of the
     * CPU time.
     */
    private static Table jit(Builder table, Store paced, Schedule schedule, String rounds) {
        Map<String, String> unpaced = new HashMap<>(paced.environment());
        unpaced.put("RINGKV_JIT", "default");
        return table.defaults(rounds + " --warm-up 300")
                .rate("Puts per second, 256 callers", "put:256")
                .row("Servers' CPU time per put", "cpu", "µs")
                .rate("Gets per second, 256 callers", "get:256")
                .row("Servers' CPU time per get", "cpu", "µs")
                .of(
                        schedule,
                        List.of(
                                new Column(paced.named("jvm", "`RINGKV_JIT=default`")
                                        .with(unpaced)),
                                new Column(paced.named("first", "First start")),
                                new Column(paced.named("second", "Second start")),
                                new Column(paced.named("third", "Third start"))));
    }

    /** Any loads on any stores, with all their costs. */
    private static Table compare(Builder table) {
        table.defaults("--stores ringkv --rounds 5 --window 5 --steps get:256,get:1,put:256,put:1");
        for (String step : table.options.list("--steps")) {
            if (!Step.parse(step).operation().isWindow()) {
                throw new IllegalArgumentException("--steps takes only loads such as put:64, not " + step);
            }
            table.rate(step + ", per second", step)
                    .row(step + ", p99", "p99", "ms")
                    .row(step + ", servers' CPU time each", "cpu", "µs")
                    .row(step + ", read each", "read", "KiB")
                    .row(step + ", written each", "written", "KiB");
        }
        return table.of(ALONE, RINGKV, ONE_NODE, ONE_CORE, ETCD_PORT, REDIS_PORT, TLS, RHEAKV, ZOOKEEPER, ETCD);
    }

    /** Collects rows. A row shows a figure of the step that was named last. */
    private static final class Builder {
        private final String name;
        private final Options given;
        private final List<Row> rows = new ArrayList<>();
        private Options options;
        private String step = "";

        Builder(String name, Options given) {
            if (given.has("--steps") && !name.equals("compare")) {
                throw new IllegalArgumentException("--steps is only for the table compare");
            }
            this.name = name;
            this.given = given;
            options = given.withDefaults(DEFAULTS);
        }

        Builder defaults(String flags) {
            options = given.withDefaults(flags).withDefaults(DEFAULTS);
            return this;
        }

        Builder step(String next) {
            step = next;
            return this;
        }

        Builder row(String label, String figure, String unit) {
            rows.add(new Row(label, step, figure, unit));
            return this;
        }

        Builder rate(String label, String next) {
            return step(next).row(label, "rate", "");
        }

        Builder median(String label, String next) {
            return step(next).row(label, "p50", "ms");
        }

        Table of(Schedule schedule, Store... stores) {
            return of(schedule, Stream.of(stores).map(Column::new).toList());
        }

        Table of(Schedule schedule, List<Column> columns) {
            return new Table(name, schedule, options, columns, List.copyOf(rows), "");
        }
    }
}
