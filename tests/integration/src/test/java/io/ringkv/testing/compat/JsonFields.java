package io.ringkv.testing.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.RingKvClient;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** Runs commands against an embedded cluster and lists their exit codes and the path and type of each JSON field. */
final class JsonFields {
    /**
     * Run in this order, with {@code -o json} unless they name a format. The baselines quote these lines, so add new
     * ones and leave the others unchanged. The output of the previous command is in {@code DIR/previous}.
     */
    static final String COMMANDS = """
            wait --for balanced --timeout 2m
            version
            cluster bootstrap --managers MANAGER --servers 4 --shards 2
            put a 1
            get a
            get missing
            incr a
            cas b 1 --if-absent
            cas b 2 --expect 7
            cas b --delete --expect 1
            batch incr_{t}a_1 put_{t}b_x
            batch incr_{t}a_1 incr_{t}b_1
            incr {t}b
            mget a missing
            mget a missing -o jsonl
            scan
            scan --keys-only
            scan -o jsonl
            export DIR/data.jsonl
            export --digest-only
            import DIR/data.jsonl
            del a missing
            no-such-command
            get a --no-such-flag
            server -D no-such-setting=1
            status
            doctor
            keyrange
            locate a
            ring show
            server list
            server list -o jsonl
            shard list
            manager list
            manager add no-such-manager
            manager remove m1
            explain shard 1
            explain server s1
            plan now
            plan join 1
            plan remove s1
            plan replication-factor 1
            plan zone s1 a
            recover plan
            recover apply 1 --accept-loss
            server confirm-down s1
            server maintenance s1 on --for 1m
            server maintenance s1 off
            op pause
            plan drain s1
            apply DIR/previous
            server undrain s1
            node drain s1
            node undrain s1
            node maintenance s1 off
            op resume
            server drain s1 --wait --timeout 2m
            op list --all
            op show 1
            op cancel 9999
            ring history
            ring diff 1 EPOCH
            get {t}a --consistency stale
            server suspicion
            server remove s1
            node remove s1
            cluster set replication-factor 3
            bench --workload put --callers 1 --keys 10 --warm-up 100ms --time 500ms
            lab list
            lab sabotages
            lab check DIR/history.edn
            cluster set history always --keep 1h
            txn put_x_1 incr_y_2
            txn cas_x_2_--expect_7
            txn scan_x count_x del_--prefix_none
            put x 2 --ttl 1h
            ttl x
            del x
            history x
            count
            put gone/1 1
            del --prefix gone/
            undelete --prefix gone/
            undelete --list
            lease grant 1h
            lease list
            lease renew LEASE
            lease revoke LEASE
            role add shop
            role grant shop read order/
            user add ada --no-password
            user grant ada shop
            user token ada web
            user list
            role list
            auth status
            user revoke ada shop
            user delete ada
            role delete shop
            backup create DIR/backup
            backup verify DIR/backup
            cluster upgrade
            cluster set split-size 512MiB
            cluster set auto-split off
            wait --for balanced --timeout 3m
            replicas y
            handoff
            shard split 1 --wait --timeout 2m
            wait --for balanced --timeout 3m
            cluster set ttl-clock wall
            keyspace create orders --quota 64MiB
            keyspace set orders --history-size 32MiB
            keyspace accept-certificates orders
            keyspace show orders
            keyspace list
            user add bob --no-password
            user keyspace bob orders
            backup create DIR/keyspaces
            keyspace restore copy --from DIR/keyspaces --source orders
            keyspace delete orders --yes
            keyspace import live --from-etcd ETCD
            keyspace mirror following --from-etcd ETCD --once
            keyspace show following
            keyspace promote following --force
            keyspace import saved --from-snapshot SNAPSHOT
            backup create DIR/changes --base DIR/keyspaces
            backup verify DIR/changes --files-only
            backup follow DIR/archive --once
            backup list DIR/archive
            backup expired DIR/archive
            backup restore DIR/archive --prefix y --dry-run
            cluster set leader-zones any
            node list
            keyrange_read
            compact --shard 2
            compact --server s2
            debug store DIR/cluster/s2
            put watched 1
            watch watched --from-revision REVISION --limit 1
            lock deploy
            elect scheduler host
            recover acknowledge
            manager recover --data DIR/recovered
            role add audit
            role grant audit read log/
            role revoke audit read log/
            user passwd bob --delete
            user certificate bob
            user token bob admin
            user grant bob admin
            completion bash
            init --dir DIR/keys
            tls init --dir DIR/tls --hosts localhost
            tls issue --dir DIR/tls --user ada
            overload --callers 1 --factor 2 --clients 1 --keys 10 --warm-up 100ms --time 500ms
            lab run --workload register --endpoints ENDPOINTS --time 1s --out DIR/run
            lab report DIR/run
            status --wait ready
            auth enable --member-data DIR/cluster/m1
            auth disable --member-data DIR/cluster/m1
            """;

    private static final String HISTORY = """
            {:process 0, :type :invoke, :f :write, :value 1}
            {:process 0, :type :ok, :f :write, :value 1}
            {:process 0, :type :invoke, :f :read, :value nil}
            {:process 0, :type :ok, :f :read, :value 2}
            """;

    /** Fields that are always present, but that are null or empty depending on timing, placement or the machine. */
    private static final Pattern UNSTABLE = Pattern.compile(
            ".*\\.(accusers|catchingUp|clockAheadMillis|diskFullInSeconds|notices|problems|stalenessMillis|vouchers)"
                    + "|(op show|plan zone) .*\\.(from|steps)|plan .*\\.(effects|remaining|warnings)"
                    + "|lab run .*\\.(checks|doubts|errors|failovers|longestWriteGaps|note|replicas|seconds|shards)"
                    + "|overload .*\\.(errors|failures)|status .*\\.(keyspaces\\[]\\.leader)");

    /** Four servers and two shards. Long election timeouts keep the leaders in place on a busy machine. */
    private static final EmbeddedClusterOptions CLUSTER = new EmbeddedClusterOptions(
                    4, 1, 2, 3, null, Duration.ofMinutes(1), 1_500, 2_000, Map.of(), false, false, false)
            .withServerSetting("s2:etcd.port", "0")
            .withServerSetting("s2:etcd.keyspace", "copy");

    private JsonFields() {}

    /** Each field has a line for its presence and, unless it is null or unstable, one for its type. */
    static Set<String> collect(Path directory) throws IOException {
        Set<String> lines = new TreeSet<>();
        Files.writeString(directory.resolve("history.edn"), HISTORY);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(CLUSTER.withDirectory(directory.resolve("cluster")))) {
            for (String command : COMMANDS.lines().toList()) {
                Files.write(
                        directory.resolve("previous"),
                        run(command, words(command, cluster, directory), cluster.endpoints(), lines));
            }
        }
        return lines;
    }

    /** Adds the lines of one command, and returns its output. */
    static byte[] run(String command, String[] words, String endpoints, Set<String> lines) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                super.write(bytes, offset, length);
                // These hold their lock until they are interrupted.
                if (words[0].matches("lock|elect")) {
                    Thread.currentThread().interrupt();
                }
            }
        };
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        CliContext context = new CliContext(
                InputStream.nullInputStream(),
                out,
                err,
                Map.of("RINGKV_ENDPOINTS", endpoints),
                false,
                false,
                RingKvClient::connect,
                false);
        int exitCode = Main.run(context, words);
        // What these report depends on the machine and its load.
        if (!command.matches("(doctor|status|overload|lab run)( .*)?")) {
            lines.add(command + " | exit " + exitCode);
        }
        addFields(command + " | stdout", out.toString(UTF_8), lines);
        for (String line : err.toString(UTF_8).lines().toList()) {
            addFields(command + " | stderr", line.startsWith("{") ? line : "", lines);
        }
        return out.toByteArray();
    }

    /** Splits a command at spaces; an underscore stands for a space inside an argument. */
    private static String[] words(String command, EmbeddedCluster cluster, Path directory) {
        return Stream.of((command.contains(" -o ") ? command : command + " -o json").split(" "))
                .map(word -> switch (word) {
                    case "MANAGER" -> cluster.manager("m1").self().clientAddress();
                    case "keyrange_read" -> word;
                    case "ENDPOINTS" -> cluster.endpoints();
                    case "ETCD" -> etcdPort(cluster);
                    case "SNAPSHOT" ->
                        EtcdInterfaces.saveSnapshot(etcdPort(cluster), directory.resolve("snapshot.db"))
                                .toString();
                    case "REVISION" ->
                        Long.toString(cluster.client()
                                .blocking()
                                .get("watched")
                                .entry()
                                .orElseThrow()
                                .modRevision());
                    case "LEASE" ->
                        cluster.client().leases().list().join().get(0).id().toString();
                    case "EPOCH" ->
                        Long.toString(cluster.client().blocking().status().getRingEpoch());
                    default -> word.replace('_', ' ').replace("DIR", directory.toString());
                })
                .toArray(String[]::new);
    }

    private static String etcdPort(EmbeddedCluster cluster) {
        return Objects.requireNonNull(cluster.server("s2").gateway().addresses().get("etcd"));
    }

    static void addFields(String path, String json, Set<String> lines) throws IOException {
        try (JsonParser parser = new JsonFactory().createParser(ObjectReadContext.empty(), json)) {
            while (parser.nextToken() != null) {
                addValue(path + " $", parser, lines);
            }
        }
    }

    private static void addValue(String path, JsonParser parser, Set<String> lines) throws IOException {
        JsonToken token = parser.currentToken();
        lines.add(path);
        if (token == JsonToken.VALUE_NULL || UNSTABLE.matcher(path).matches()) {
            parser.skipChildren();
        } else if (token == JsonToken.START_OBJECT) {
            lines.add(path + " object");
            while (parser.nextToken() != JsonToken.END_OBJECT) {
                String name = parser.currentName();
                parser.nextToken();
                addValue(path + "." + name, parser, lines);
            }
        } else if (token == JsonToken.START_ARRAY) {
            lines.add(path + " array");
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                addValue(path + "[]", parser, lines);
            }
        } else {
            lines.add(path + (token.isNumeric() ? " number" : token.isBoolean() ? " boolean" : " string"));
        }
    }
}
