package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonStreamParser;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.api.SnapshotMethods;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every field of etcd's requests, as of 3.7, is honoured, refused, or listed here as harmless. */
final class EtcdFieldsIT {
    /** For each route, the fields of its request in the order of their numbers, unless one names its number. */
    private static final String FIELDS = """
            kv/range key range_end limit revision sort_order sort_target serializable keys_only count_only \
            min_mod_revision max_mod_revision min_create_revision max_create_revision
            kv/put key value lease prev_kv ignore_value ignore_lease
            kv/deleterange key range_end prev_kv
            kv/txn compare success failure
            kv/txn.compare result target key version create_revision mod_revision value lease range_end:64
            kv/txn.success request_range request_put request_delete_range request_txn
            kv/compaction revision physical
            watch create_request cancel_request progress_request
            watch.create_request key range_end start_revision progress_notify filters prev_kv watch_id fragment
            watch.cancel_request watch_id
            lease/grant TTL ID
            lease/revoke ID
            lease/keepalive ID
            lease/timetolive ID keys
            cluster/member/list linearizable
            maintenance/alarm action memberID alarm
            maintenance/hashkv revision
            auth/authenticate name password
            auth/user/add name password options hashedPassword
            auth/user/add.options no_password
            auth/user/get name
            auth/user/delete name
            auth/user/changepw name password hashedPassword
            auth/user/grant user role
            auth/user/revoke name role
            auth/role/add name
            auth/role/get role
            auth/role/delete role
            auth/role/grant name perm
            auth/role/grant.perm permType key range_end
            auth/role/revoke role key range_end
            lock/lock name lease
            lock/unlock key
            election/campaign name lease value
            election/proclaim leader value
            election/proclaim.leader name key rev lease
            election/leader name
            election/observe name
            election/resign leader
            """;

    private static final Map<String, String> HARMLESS = Map.of(
            "kv/compaction.physical", "it only waits until the space is freed, which happens in the background",
            "election/proclaim.leader.name", "the key contains the name");

    /** The fields that show only without a quorum or in large replies, and the tests of that. */
    private static final Map<String, Class<?>> TESTED_ELSEWHERE = Map.of(
            "kv/range.serializable",
            EtcdHealthIT.class,
            "cluster/member/list.linearizable",
            EtcdHealthIT.class,
            "watch.create_request.fragment",
            EtcdPortIT.class);

    /**
     * A route, a request, and a pattern that the reply would not contain if a field were ignored. {@code <text>} stands
     * for its Base64. The refusal of a whole method covers its fields.
     */
    private static final String STEPS = """
            lease/grant {TTL:900,ID:7} ID:7,TTL:900
            lease/keepalive {ID:7} ID:7,TTL:900
            kv/put {key:<a>,value:<3>,lease:7} revision:2
            kv/put {key:<b>,value:<1>} revision:3
            kv/put {key:<c>,value:<2>} revision:4
            kv/put {key:<a>,ignore_value:true,ignore_lease:true,prev_kv:true} prev_kv:.*value:<3>,lease:7
            kv/range {key:<a>} version:2,value:<3>,lease:7
            kv/range {key:<a>,revision:2,keys_only:true} version:1,lease:7
            kv/range {key:<a>,range_end:<z>,count_only:true} raft_term:1},count:3
            kv/range {key:<a>,range_end:<z>,sort_order:2,sort_target:4,limit:2} key:<a>.*key:<c>.*more:true
            kv/range {key:<a>,range_end:<z>,min_mod_revision:4,max_mod_revision:4} kvs:..key:<c>[^}]*}]
            kv/range {key:<a>,range_end:<z>,min_create_revision:3,max_create_revision:3} kvs:..key:<b>[^}]*}]
            lease/timetolive {ID:7,keys:true} keys:.<a>
            kv/txn {compare:[{key:<a>,version:2},{key:<a>,target:1,create_revision:2},{key:<a>,target:2,mod_revision:5}]} succeeded
            kv/txn {compare:[{key:<a>,target:3,value:<3>},{key:<a>,target:4,lease:7},{key:<a>,result:1,version:1}]} succeeded
            kv/txn {compare:[{key:<a>,range_end:<z>,version:2}],failure:[{request_range:{key:<b>}}]} key:<b>
            kv/txn {compare:[{key:<a>,result:9}]} ^400
            kv/txn {compare:[{key:<a>,target:9}]} ^400
            kv/txn {success:[{request_put:{key:<d>}},{request_range:{key:<d>}},{request_txn:{}}]} key:<d>.*response_txn
            kv/txn {success:[{request_delete_range:{key:<d>}}]} deleted:1
            kv/deleterange {key:<b>,range_end:<z>,prev_kv:true} deleted:2,prev_kvs
            watch {create_request:{key:<c>,range_end:<z>,start_revision:2,filters:[0],prev_kv:true,watch_id:9}} \
            watch_id:9,events:..type:DELETE,kv:.key:<d>,mod_revision:7},prev_kv
            watch {create_request:{key:<a>,watch_id:9}}{cancel_request:{watch_id:9}} watch_id:9,canceled
            watch {create_request:{key:<a>,progress_notify:true,watch_id:9}} watch_id:9}
            watch {create_request:{key:<a>,filters:[9]}} filter.*unknown
            watch {progress_request:{}} watch_id:-1
            kv/compaction {revision:4} ^200
            maintenance/hashkv {revision:3} compacted
            election/campaign {name:<e>,lease:7,value:<1>} key:<e/7>,rev:9
            election/observe {name:<e>} value:<1>
            election/proclaim {leader:{key:<e/7>,rev:9,lease:7},value:<2>} ^200
            election/leader {name:<e>} value:<2>,lease:7
            election/resign {leader:{key:<e/7>,rev:9}} revision:11
            lock/lock {name:<l>,lease:7} key:<l/7>
            lock/unlock {key:<l/7>} revision:13
            lease/revoke {ID:7} revision:14
            maintenance/alarm {action:1,memberID:5,alarm:1} memberID:5,alarm:NOSPACE
            maintenance/alarm {action:9,memberID:5,alarm:1} ^400.*unknown
            maintenance/alarm {action:2,memberID:5,alarm:1} memberID:5,alarm:NOSPACE
            cluster/member/list {linearizable:true} members
            auth/role/add {name:'r'} ^200
            auth/role/grant {name:'r',perm:{permType:1,key:<a>,range_end:<x>}} ^200
            auth/role/get {role:'r'} permType:WRITE,key:<a>,range_end:<x>
            auth/role/revoke {role:'r',key:<a>,range_end:<x>} ^200
            auth/user/add {name:'u',password:'first'} ^200
            auth/user/grant {user:'u',role:'r'} ^200
            auth/user/get {name:'u'} roles:.r
            auth/user/revoke {name:'u',role:'r'} ^200
            auth/role/delete {role:'r'} ^200
            auth/user/changepw {name:'u'} ^400.*empty
            auth/user/changepw {name:'u',password:'other',hashedPassword:<HASH>} ^400.*either
            auth/user/changepw {name:'u',hashedPassword:<text>} ^400.*bcrypt
            auth/user/changepw {name:'u',hashedPassword:'?'} ^400.*Base64
            auth/authenticate {name:'default/u',password:'first'} token
            auth/user/changepw {name:'u',hashedPassword:<HASH>} ^200
            auth/authenticate {name:'default/u',password:'hashed'} token
            auth/user/delete {name:'u'} ^200
            auth/user/add {name:'u',hashedPassword:<HASH>} ^200
            auth/authenticate {name:'default/u',password:'hashed'} token
            auth/user/add {name:'unset'} ^200
            auth/authenticate {name:'default/unset'} authentication.failed
            auth/user/changepw {name:'unset',password:'second'} ^200
            auth/authenticate {name:'default/unset',password:'second'} token
            auth/user/add {name:'certified',password:'overridden',options:{no_password:true}} ^200
            auth/user/changepw {name:'certified',password:'other'} ^412.*no_password
            cluster/member/add {} ^501
            cluster/member/remove {} ^501
            cluster/member/update {} ^501
            cluster/member/promote {} ^501
            maintenance/transfer-leadership {} ^501
            maintenance/downgrade {} ^501
            """;

    /** Of the password "hashed", by crypt(3). */
    private static final String HASH = "$2b$04$RingKvRingKvRingKvRinenwv9Ft6hca3WQFD9tXDqHGqTRyBIaGK";

    private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withServerSetting("etcd.port", "0"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void thePortParsesEveryFieldByItsNameAndNumber(@TempDir Path directory) {
        try (SimulatedPort port = new SimulatedPort(cluster);
                SnapshotMethods snapshots = new SnapshotMethods(new SortedSpool.Disk(directory, bytes -> true))) {
            Methods methods = port.methods().with(snapshots);
            fields().forEach((path, number) -> {
                List<String> names = List.of(path.split("\\."));
                Descriptor request =
                        methods.ofJson(names.get(0)).method().request().getDescriptorForType();
                Descriptor owner = names.size() == 2
                        ? request
                        : request.findFieldByName(names.get(1)).getMessageType();
                assertThat(owner.findFieldByNumber(number))
                        .as(path)
                        .extracting(FieldDescriptor::getName)
                        .isEqualTo(names.get(names.size() - 1));
            });
        }
    }

    @Test
    void everyFieldTakesEffectOrIsRefused() throws Exception {
        Set<String> covered = new HashSet<>(HARMLESS.keySet());
        covered.addAll(TESTED_ELSEWHERE.keySet());
        try (PortClient port = new PortClient(cluster, "n1", "etcd")) {
            for (String step : STEPS.replace("HASH", HASH).lines().toList()) {
                List<String> words = List.of(step.split(" "));
                String request = inBase64(words.get(1), "'").replaceAll("(\\w+):", "'$1':");
                var response = port.post("/v3/" + words.get(0), request);
                Pattern expected = Pattern.compile(inBase64(words.get(2), ""));
                List<String> replies = new ArrayList<>();
                try (Stream<String> lines = response.body()) {
                    assertThat(lines.limit(2)
                                    .map(line -> response.statusCode() + " " + line.replace("\"", ""))
                                    .peek(replies::add)
                                    .anyMatch(expected.asPredicate()))
                            .as("%s: %s", step, replies)
                            .isTrue();
                }
                new JsonStreamParser(request).forEachRemaining(each -> addPaths(words.get(0), each, covered));
            }
        }
        assertThat(covered).containsAll(fields().keySet());
    }

    /** The number of each field, by its route and path. */
    private static Map<String, Integer> fields() {
        Map<String, Integer> numbers = new TreeMap<>();
        for (String line : FIELDS.lines().toList()) {
            List<String> words = List.of(line.split(" "));
            for (int at = 1; at < words.size(); at++) {
                List<String> field = List.of((words.get(at) + ":" + at).split(":"));
                numbers.put(words.get(0) + "." + field.get(0), Integer.parseInt(field.get(1)));
            }
        }
        return numbers;
    }

    private static void addPaths(String path, JsonElement value, Set<String> paths) {
        paths.add(path);
        if (value.isJsonArray()) {
            value.getAsJsonArray().forEach(each -> addPaths(path, each, paths));
        } else if (value.isJsonObject()) {
            value.getAsJsonObject().asMap().forEach((name, each) -> addPaths(path + "." + name, each, paths));
        }
    }

    private static String inBase64(String text, String quote) {
        return Pattern.compile("<(.*?)>")
                .matcher(text)
                .replaceAll(found -> quote
                        + Base64.getEncoder().encodeToString(found.group(1).getBytes(StandardCharsets.UTF_8))
                        + quote);
    }
}
