package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import io.ringkv.app.CommandCall;
import io.ringkv.client.AsyncSnapshot;
import io.ringkv.client.Batch;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.BulkDeletion;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Deletion;
import io.ringkv.client.DeletionRecord;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyHistory;
import io.ringkv.client.LeaseId;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLConnection;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Traces and undoes deletions with default settings, and carries TTLs through an export. */
final class UndeleteIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(TIMEOUT);
    private static final ReadOptions READ = ReadOptions.defaults().withTimeout(TIMEOUT);

    private record Output(String out, String err) {
        String undoCommand() {
            assertThat(err).containsPattern("within (10m|9m)");
            return err.lines()
                    .filter(line -> line.startsWith("  ringkv undelete "))
                    .findFirst()
                    .orElseThrow()
                    .substring("  ringkv ".length())
                    .replace(' ', ',');
        }
    }

    @Test
    void bulkDeletionsAreLoggedAndCanBeUndone(@TempDir Path directory) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1)
                .withShards(3)
                .withServerSetting("etcd.port", "0")
                .withDirectory(directory))) {
            Steps steps = new Steps(cluster, cluster.client().blocking(), directory);
            steps.aBackupAndAClosedSnapshotLeaveNoHistoryOn();
            steps.theCommandLineUndoesOnShardsThatHaveNoHistory();
            steps.eachClientIsLoggedAndCanBeUndoneWhilePutsAreNotRecorded();
            steps.undoKeepsExpiriesAndLaterWrites();
            steps.transactionsPrintTheCommand();
            steps.theEtcdPortLogsRanges();
            steps.anExportCarriesTtlsOrSaysSo();
            steps.undoContinuesAcrossPagesAndASplit();
            steps.theLogNamesTheUser();
            steps.anIdHasOnlyItsOwnKeysAndOneEntryBesideAQueue();
            steps.aLockDoesNotReturn();
            steps.twoRangesCanShareAnId();
            steps.aBinaryOrEmptyPrefixCanBeUndone();
            steps.aRepeatedUndoCountsItsAgeFromTheFirstRun();
            steps.aWindowOfRevisionsCanStillBeUndone();
            steps.undoCountsTheKeysThatTheHistoryHasDropped();
        }
    }

    @Test
    void aDeletionBeyondTheOrdinaryHistoryIsUndoneAndAWatchGetsAnExpiryOfManyValues(@TempDir Path directory) {
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(1))) {
            Steps steps = new Steps(cluster, cluster.client().blocking(), directory);
            Bytes value = Bytes.wrap(new byte[1 << 20]);
            LeaseId lease = cluster.client().leases().grant(HOUR).join();
            WriteOptions leased = new WriteOptions(TIMEOUT, Optional.empty(), Optional.of(Expiry.with(lease)));
            IntStream.range(0, 70)
                    .forEach(i -> steps.client.put(Bytes.utf8("big/" + i), value, i < 12 ? leased : WRITE));
            assertThat(steps.run(0, steps.run(0, "del,--prefix,big/").undoCommand()).out)
                    .isEqualTo("70\n");

            try (Watch watch = cluster.client()
                    .watch(WatchRequest.prefix("big/").withPrevious())
                    .join()) {
                watch.limitMemory(bytes -> true);
                cluster.client().leases().revoke(lease).join();
                assertThat(Streams.stream(watch).limit(12))
                        .hasSize(12)
                        .allMatch(
                                event -> event.previous().orElseThrow().value().equals(value));
            }
        }
    }

    @Test
    void aDetachedSnapshotOutlastsItsClient() {
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(1))) {
            try (RingKvClient client = cluster.newClient()) {
                client.snapshot("h/").join().detach();
            }

            // Only the hour of an ordinary RETAIN counts as retaining.
            Steps steps = new Steps(cluster, cluster.client().blocking(), Path.of(""));
            EmbeddedCluster.await(TIMEOUT, () -> steps.history("h/0").retaining(), () -> "ordinary history");
        }
    }

    @Test
    void pinsAndRecordsThatRunOut(@TempDir Path directory) {
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(1))) {
            Steps steps = new Steps(cluster, cluster.client().blocking(), directory);
            steps.anHttpSnapshotHasOrdinaryHistoryAndNoPin();
            steps.anUndoWithoutAPinRefuses();
            steps.forgottenDeletionsFailOnlyAnUndoOfTheirTime();
        }
    }

    private record Steps(EmbeddedCluster cluster, BlockingRingKvClient client, Path directory) {
        void aBackupAndAClosedSnapshotLeaveNoHistoryOn() {
            fill("{kept}", 1, "v");
            for (String command : List.of("backup,create," + directory.resolve("backup"), "scan,--snapshot")) {
                run(0, command);
                EmbeddedCluster.await(
                        TIMEOUT,
                        () -> IntStream.range(0, 20)
                                .noneMatch(i -> history("k" + i).retaining()),
                        () -> "the end of the history after " + command);
            }
            run(0, "del,{kept}0");
        }

        void anHttpSnapshotHasOrdinaryHistoryAndNoPin() {
            DocumentedHttp http = new DocumentedHttp(cluster.server("n1").gateway());
            fill("h/", 2, "old");
            String scan = "/v1/scan?prefix=h/&limit=1&snapshot";
            Output first = new Output(http.send("GET", scan, "").text(), "");
            // Only the hour of an ordinary RETAIN counts as retaining.
            EmbeddedCluster.await(TIMEOUT, () -> history("h/0").retaining(), () -> "ordinary history");
            IntStream.range(0, 70).forEach(i -> http.send("GET", scan, ""));
            try (AsyncSnapshot other = cluster.client().snapshot("h/").join()) {
                assertThat(other.renew().join()).as("a pin is free").isTrue();
            }

            fill("h/", 2, "new");
            for (int i = 0; i < 2; i++) {
                assertThat(http.send("GET", scan + "&cursor=" + field(first, "cursor"), "")
                                .text())
                        .contains("h/1", "old");
            }
        }

        void anUndoWithoutAPinRefuses() {
            fill("p/", 2, "v");
            String undo = run(0, "del,--prefix,p/").undoCommand();
            List<AsyncSnapshot> snapshots = new ArrayList<>();
            do {
                snapshots.add(cluster.client().snapshot("p/").join());
            } while (snapshots.get(snapshots.size() - 1).renew().join());

            for (String command : List.of(undo, "undelete,--prefix,p/")) {
                for (String mode : List.of("", ",--dry-run")) {
                    assertThat(run(ErrorCode.SAFETY_REFUSED.exitCode().value(), command + mode).err)
                            .contains("Nothing was restored", "too many pins");
                }
            }
            snapshots.forEach(AsyncSnapshot::close);
            assertThat(run(0, undo).out).isEqualTo("2\n");
        }

        void forgottenDeletionsFailOnlyAnUndoOfTheirTime() {
            // A shard keeps the records of 1000 steps that its history has dropped.
            for (int i = 0; i < 1_010; i++) {
                client.put(Bytes.utf8("{q}"), Bytes.empty(), WRITE);
                client.deleteAll(range("{q}"));
            }
            keepHistoryFor(Duration.ofSeconds(1));
            EmbeddedCluster.await(
                    TIMEOUT.multipliedBy(2), () -> history("{q}").changes().isEmpty(), () -> "trimmed history");

            assertThat(run(3, "undelete,--prefix,none/").err).contains("Older bulk deletions are no longer recorded");
            assertThat(run(1, "undelete,--prefix,none/,--since,1h").err).contains("has dropped its records");
            keepHistoryFor(HOUR);
            assertThat(run(1, "undelete,--prefix,none/").err).contains("has dropped its records");
        }

        private void keepHistoryFor(Duration keep) {
            cluster.client()
                    .history()
                    .withTimeout(TIMEOUT)
                    .configure(false, keep)
                    .join();
        }

        /** Only one shard has a key of the prefix, and all get puts before the undo. */
        void theCommandLineUndoesOnShardsThatHaveNoHistory() {
            fill("first/", 1, "v");
            String undo = run(0, "del,--prefix,first/").undoCommand();
            fill("later/", 20, "v");

            assertThat(history("later/0").retaining()).isFalse();
            assertThat(run(0, undo).out).isEqualTo("1\n");
        }

        void eachClientIsLoggedAndCanBeUndoneWhilePutsAreNotRecorded() {
            Map<ShardId, String> tags = new TreeMap<>();
            IntStream.range(0, 50)
                    .forEach(i -> tags.put(
                            client.locate(Bytes.utf8("{" + i + "}")).shard().id(), "{" + i + "}"));
            Iterator<String> prefixes = tags.values().iterator();
            DocumentedHttp http = new DocumentedHttp(cluster.server("n1").gateway());
            List<Consumer<String>> deletions = List.of(
                    prefix -> client.deleteAll(range(prefix)),
                    prefix -> client.transact(transaction -> transaction.deletePrefix(prefix), WRITE),
                    prefix -> http.send(
                            "DELETE",
                            "/v1/prefix/" + URLEncoder.encode(prefix, StandardCharsets.UTF_8) + "?atomic",
                            ""));
            for (Consumer<String> delete : deletions) {
                String prefix = prefixes.next();
                fill(prefix, 3, "v");
                run(3, "undelete,--prefix," + prefix);

                delete.accept(prefix);
                fill("other" + prefix, 1, "1");
                fill("other" + prefix, 1, "2");

                assertThat(history("other" + prefix + 0).changes()).hasSize(1);
                assertThat(history(prefix).retaining()).isFalse();
                awaitAudit("delete 3 keys with id rkv1_\\w{16} from '" + Pattern.quote(prefix));
                assertThat(run(0, "undelete,--dry-run,--prefix," + prefix).out).hasLineCount(3);
                assertThat(run(0, "undelete,--since=1h,--prefix," + prefix).out).isEqualTo("3\n");
            }
        }

        void undoKeepsExpiriesAndLaterWrites() {
            fill("u/", 5, "old");
            Instant deadline = Instant.ofEpochSecond(4_000_000_000L);
            LeaseId lease = LeaseId.parse(run(0, "lease,grant,1h").out.strip());
            LeaseId ended = LeaseId.parse(run(0, "lease,grant,1h").out.strip());
            put("u/ttl", Expiry.after(HOUR));
            put("u/at", Expiry.at(deadline));
            put("u/lease", Expiry.with(lease));
            put("u/ended", Expiry.with(ended));
            run(0, "del,u/0");
            Output deleted = run(0, "del,--prefix,u/");
            assertThat(deleted.out).isEqualTo("8\n");
            List.of("put,u/1,new", "put,u/2,new", "del,u/2", "lease,revoke," + ended)
                    .forEach(command -> run(0, command));

            assertThat(run(0, deleted.undoCommand() + ",-o,jsonl").out)
                    .contains("\"restored\":5,\"changed\":2,\"expired\":1");
            run(0, "del,u/3");
            assertThat(run(0, deleted.undoCommand()).out).isEqualTo("0\n");

            assertThat(run(0, "scan,u/").out).isEqualTo("u/1\tnew\nu/4\told\nu/at\tv\nu/lease\tv\nu/ttl\tv\n");
            assertThat(expiry("u/ttl").remaining().orElseThrow()).isBetween(HOUR.dividedBy(2), HOUR);
            assertThat(expiry("u/at").deadline()).contains(deadline);
            assertThat(expiry("u/lease").lease()).contains(lease);
            assertThat(expiry("u/4").remaining()).isEmpty();
            assertThat(run(2, "undelete,u/").err).contains("not the id of a deletion");
            EmbeddedCluster.await(
                    TIMEOUT,
                    () -> {
                        List<Bytes> recent = new ArrayList<>();
                        Deletion.retained(cluster.client(), Bytes.utf8("u/"), TIMEOUT)
                                .undo(Duration.ofMillis(1), true, (key, outcome) -> recent.add(key));
                        return recent.isEmpty();
                    },
                    () -> "the deletions to be too old");
        }

        void transactionsPrintTheCommand() {
            fill("t/", 20, "v");
            for (String command : List.of(
                    "del,--atomic,--prefix,t/", "txn,del --prefix t/", "shell,--exec=begin; del --prefix t/; commit")) {
                assertThat(run(0, run(0, command).undoCommand()).out)
                        .as(command)
                        .isEqualTo("20\n");
            }
            assertThat(run(0, "undelete," + field(run(0, "txn,del --prefix t/,del --prefix later/,-o,jsonl"), "undoId"))
                            .out)
                    .isEqualTo("40\n");
            awaitAudit("from 'later/'");
            assertThat(audit().lines().filter(line -> line.contains("from 't/'")))
                    .hasSize(4)
                    .allMatch(line -> line.contains("delete 20 keys") && line.contains("\"OK\""));
        }

        void theEtcdPortLogsRanges() {
            // The keys are a, b and c.
            for (String key : List.of("YQ==", "Yg==", "Yw==")) {
                etcd("put", "{'key':'" + key + "'}");
            }
            etcd("deleterange", "{'key':'Yw=='}");
            etcd(
                    "txn",
                    "{'success':[{'request_txn':{'success':[{'request_delete_range':{'key':'YQ==','range_end':'AA=='}}]}}]}");

            awaitAudit("delete 2 keys in keyspace default at revision \\d+ with id \\w+ from 'a' to the end");
            assertThat(audit()).doesNotContain("from 'c'");
            etcd("put", "{'key':'Yg=='}");
            etcd("deleterange", "{'key':'Yg=='}");
            assertThat(run(0, "undelete," + lastDeletion(2)).out).isEqualTo("1\n");

            // The keys are a, and the key a/7 of a lock with lease 7.
            etcd("../lease/grant", "{'ID':7,'TTL':3600}");
            etcd("put", "{'key':'YS83','lease':7}");
            etcd("deleterange", "{'key':'YQ==','range_end':'Yg=='}");
            Output undone = run(1, "undelete," + lastDeletion(2));
            assertThat(undone.out).isEqualTo("1\n");
            assertThat(undone.err).contains("(a lock): a/7");

            KeyspaceCalls keyspace = new KeyspaceCalls(ShardCalls.of(cluster.client()), "default", TIMEOUT);
            for (int batch = 0; batch < 42; batch++) {
                KeyspaceTxn.Builder puts = KeyspaceTxn.newBuilder();
                for (int i = 0; i < 100; i++) {
                    puts.addThenBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8("many/" + batch + "/" + i));
                }
                keyspace.write(KeyspaceWriteOp.newBuilder().setTxn(puts)).join();
            }
            etcd("deleterange", "{'key':'AA==','range_end':'AA=='}");
            String large = lastDeletion(-1);
            run(0, "keyspace,set,default,--quota=64KiB,--history-size=16KiB");
            for (String mode : List.of("", ",--dry-run")) {
                assertThat(run(ErrorCode.SAFETY_REFUSED.exitCode().value(), "undelete," + large + mode).err)
                        .contains("Nothing was restored", "ringkv keyspace set default --quota 1MiB,");
            }
            assertThat(keyspace.describe().join().getKeys()).isZero();
            run(0, "keyspace,set,default,--quota=1MiB");
            assertThat(run(0, "undelete," + large).out).isEqualTo("4201\n");
            KeyspaceRecord restored = keyspace.describe().join();
            assertThat(restored.getPinsList())
                    .as("the history exceeds its limit, so only a pin keeps the deleted values")
                    .map(KeyspaceRecord.Pin::getRevision)
                    .contains(restored.getRevision() - 4201 - 1);
            run(0, "keyspace,delete,default,--yes");
            assertThat(run(1, "undelete," + large).err).contains("has been compacted or deleted");
        }

        private String lastDeletion(long keys) {
            List<DeletionRecord> deletions = Deletion.list(cluster.client(), Bytes.empty(), HOUR, TIMEOUT);
            DeletionRecord last = deletions.get(deletions.size() - 1);
            assertThat(last.keyspace()).isEqualTo("default");
            assertThat(last.keys()).isEqualTo(keys);
            awaitAudit("with id " + last.id());
            return last.id();
        }

        private void etcd(String method, String body) {
            try {
                URLConnection call = URI.create("http://"
                                + cluster.server("n1").gateway().addresses().get("etcd") + "/v3/kv/" + method)
                        .normalize()
                        .toURL()
                        .openConnection();
                call.setDoOutput(true);
                call.setRequestProperty("Connection", "close");
                call.setRequestProperty("Content-Type", "application/json");
                call.getOutputStream().write(body.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
                call.getInputStream().close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void anExportCarriesTtlsOrSaysSo() {
            Path file = directory.resolve("u.jsonl");
            assertThat(run(0, "export,--prefix=u/").err)
                    .contains("TTL, which an import makes permanent: 2", "lease, which an import makes permanent: 1");
            run(2, "export,--with-ttls,--format=csv");
            for (String options : List.of("", "--snapshot,")) {
                assertThat(run(0, "export,--prefix=u/,--with-ttls,-o,jsonl," + options + file).out)
                        .contains("\"droppedTtls\":0");
                client.deleteAll(range("u/"));
                run(0, "import,--with-ttls," + file);
                assertThat(expiry("u/ttl").remaining().orElseThrow()).isBetween(HOUR.dividedBy(2), HOUR);
                assertThat(expiry("u/at").deadline()).isPresent();
                assertThat(expiry("u/4").remaining()).isEmpty();
            }
        }

        void undoContinuesAcrossPagesAndASplit() {
            IntStream.range(0, 5).forEach(i -> fill("s/" + i, 20, "x".repeat(50_000)));
            String digest = run(0, "export,--prefix=s/,--digest-only").out;
            String undo = run(0, "del,--prefix,s/").undoCommand();
            run(0, "shard,split,1,--wait");

            assertThat(run(0, undo).out).isEqualTo("100\n");
            assertThat(run(0, "export,--prefix=s/,--digest-only").out).isEqualTo(digest);
        }

        void theLogNamesTheUser() {
            fill("bob/", 1, "v");
            try (RingKvClient bob = RingKvClient.connect(ClientOptions.builder()
                    .endpoints(cluster.endpoints())
                    .credentials(cluster.addUser("bob", "bob/"))
                    .build())) {
                bob.blocking().deleteAll(range("bob/"));
            }
            awaitAudit("\"user\":\"bob\".*delete 1 key .* from 'bob/' to 'bob0'");
        }

        void undoCountsTheKeysThatTheHistoryHasDropped() {
            fill("{g}", 2, "v");
            String id = run(0, "del,--prefix,{g}").undoCommand().substring("undelete,".length());
            keepHistoryFor(Duration.ofSeconds(1));
            EmbeddedCluster.await(
                    TIMEOUT.multipliedBy(2), () -> history("{g}0").changes().isEmpty(), () -> "trimmed history");

            assertThat(run(1, "undelete," + id).err)
                    .contains("2 of the 2 deleted keys cannot", "keeps a deletion only for 1s");
            assertThat(run(1, "undelete,--prefix,{g},--since,1h,-o,jsonl").out).contains("\"missing\":2");
            assertThat(run(1, "undelete,--prefix,{g}").err).contains("2 deleted keys cannot", id, "--since");
            assertThat(run(0, "undelete,--list,--prefix,{g}").out).containsPattern(id + " .* 2 +no ");
            run(3, "undelete,rkv1_0123456789abcdef");
        }

        void anIdHasOnlyItsOwnKeysAndOneEntryBesideAQueue() {
            DocumentedHttp http = new DocumentedHttp(cluster.server("n1").gateway());
            fill("shop/user/", 150, "v");
            fill("shop/{job}/", 4, "v");
            String take = "{\"operations\":[{\"op\":\"deletePrefix\",\"prefix\":\"shop/{job}/\",\"limit\":2}]}";
            assertThat(http.send("POST", "/v1/txn", take).text()).contains("\"undoable\":false", "with a limit");

            Output deleted =
                    new Output(http.send("DELETE", "/v1/prefix/shop/", "").text(), "");
            client.delete(Bytes.utf8("shop/{job}/2"), WRITE);
            fill("shop/{job}/", 1, "again");
            client.delete(Bytes.utf8("shop/{job}/0"), WRITE);

            String id = field(deleted, "undoId");
            assertThat(Deletion.list(cluster.client(), Bytes.utf8("shop/"), HOUR, TIMEOUT))
                    .singleElement()
                    .matches(record -> record.id().equals(id) && record.keys() == 152 && record.missingKeys() == 0);
            assertThat(run(0, "undelete," + id).out).isEqualTo("151\n");
            assertThat(run(0, "scan,shop/{job}/").out).isEqualTo("shop/{job}/3\tv\n");
            awaitAudit("delete 152 keys with id " + id);
            assertThat(audit()).containsOnlyOnce("from 'shop/");
        }

        void twoRangesCanShareAnId() {
            fill("db1/", 2, "v");
            fill("db2/", 3, "v");
            BulkDeletion first = BulkDeletion.start(cluster.client(), range("db1/"));
            first.deleted().join();
            BulkDeletion second = first.thenDelete(range("db2/"));
            assertThat(second.deleted().join()).isEqualTo(3);
            assertThat(run(0, "undelete," + second.undoOffer().id().orElseThrow()).out)
                    .isEqualTo("5\n");
        }

        void aLockDoesNotReturn() {
            Expiry lease =
                    Expiry.with(LeaseId.parse(run(0, "lease,grant,1h").out.strip()));
            WriteOptions leased = new WriteOptions(TIMEOUT, Optional.empty(), Optional.of(lease));
            fill("l/", 1, "v");
            client.compareAndSet(Bytes.utf8("l/held"), Expectation.absent(), Bytes.empty(), leased);
            long token = client.compareAndSet(Bytes.utf8("l/released"), Expectation.absent(), Bytes.empty(), leased)
                    .revision();
            client.transact(
                    transaction -> {
                        transaction.check(Bytes.utf8("l/in-txn"), Expectation.absent());
                        transaction.put(Bytes.utf8("l/in-txn"), Bytes.empty(), lease);
                        return true;
                    },
                    WRITE);
            String undo = run(0, "del,--prefix,l/").undoCommand();
            client.compareAndDelete(Bytes.utf8("l/released"), Expectation.revision(token), WRITE);

            assertThat(run(1, undo).err)
                    .contains("(a lock): l/held", "(a lock): l/in-txn")
                    .doesNotContain("l/released");
            client.compareAndSet(Bytes.utf8("l/cycled"), Expectation.absent(), Bytes.empty(), leased);
            client.delete(Bytes.utf8("l/cycled"), WRITE);
            assertThat(run(0, "undelete,--prefix,l/c").out).isEqualTo("0\n");
            assertThat(run(0, "scan,l/").out).isEqualTo("l/0\tv\n");
        }

        void aBinaryOrEmptyPrefixCanBeUndone() {
            run(0, "put,--base64,/wA=,dg==");
            run(0, "del,--base64,--prefix,/w==");
            assertThat(run(0, "undelete,--base64,--prefix,/w==").out).isEqualTo("1\n");
            run(0, "del,--base64,--prefix,/w==");
            assertThat(run(1, "undelete,--prefix,,--dry-run").out).contains("base64:/wA=");
        }

        void aRepeatedUndoCountsItsAgeFromTheFirstRun() {
            Duration age = Duration.ofSeconds(15);
            Bytes prefix = Bytes.utf8("{again}");
            fill("{again}", 600, "v");
            run(0, "del,--prefix,{again}");
            assertThatThrownBy(() -> Deletion.retained(cluster.client(), prefix, TIMEOUT)
                            .undo(age, false, (key, outcome) -> {
                                throw new IllegalStateException("interrupted");
                            }))
                    .hasMessage("interrupted");
            EmbeddedCluster.await(
                    TIMEOUT,
                    () -> Deletion.list(cluster.client(), prefix, age, TIMEOUT).isEmpty(),
                    () -> "an older deletion");

            assertThat(run(0, "undelete,--prefix,{again},--since,15s,--dry-run").out)
                    .hasLineCount(88);
            assertThat(run(0, "undelete,--prefix,{again},--since,15s").out).isEqualTo("88\n");
            run(3, "undelete,--prefix,{again},--since,15s");
        }

        void aWindowOfRevisionsCanStillBeUndone() {
            fill("w/", 3, "v");
            Deletion window = Deletion.begin(cluster.client(), Bytes.utf8("w/"), TIMEOUT);
            client.deleteAll(range("w/"));
            assertThat(run(0, "undelete," + window.end().id()).out).isEqualTo("3\n");
            // This pin, which the undos by prefix share, would hold the history for a minute.
            cluster.client().joinSnapshot(window.id(), TIMEOUT).join().release().join();
        }

        private static String field(Output output, String name) {
            Matcher value = Pattern.compile("\"" + name + "\":\"([^\"]*)").matcher(output.out);
            assertThat(value.find()).as(output.out).isTrue();
            return value.group(1);
        }

        private void awaitAudit(String pattern) {
            EmbeddedCluster.await(
                    TIMEOUT, () -> Pattern.compile(pattern).matcher(audit()).find(), this::audit);
        }

        private String audit() {
            try {
                Path file = directory.resolve("n1/audit.log");
                return Files.exists(file) ? Files.readString(file) : "";
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private KeyHistory history(String key) {
            return cluster.client()
                    .history()
                    .withTimeout(TIMEOUT)
                    .changes(Bytes.utf8(key), 1)
                    .join();
        }

        private KeyExpiry expiry(String key) {
            return cluster.client().expiry(Bytes.utf8(key), READ).join().orElseThrow();
        }

        private void put(String key, Expiry expiry) {
            client.put(
                    Bytes.utf8(key), Bytes.utf8("v"), new WriteOptions(TIMEOUT, Optional.empty(), Optional.of(expiry)));
        }

        private void fill(String prefix, int keys, String value) {
            Batch.Builder batch = Batch.builder();
            IntStream.range(0, keys).forEach(i -> batch.put(prefix + i, value));
            client.transact(batch.buildForTransaction(), WRITE);
        }

        private static ScanRequest range(String prefix) {
            return ScanRequest.prefix(prefix).withTimeout(TIMEOUT);
        }

        /** The arguments are separated by commas. */
        private Output run(int exitCode, String arguments) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            ByteArrayOutputStream err = new ByteArrayOutputStream();
            assertThat(CommandCall.run(
                            out,
                            err,
                            Map.of("RINGKV_ENDPOINTS", cluster.endpoints()),
                            (arguments + ",--timeout=60s").split(",", -1)))
                    .as("%s: %s", arguments, err)
                    .isEqualTo(exitCode);
            return new Output(out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
        }
    }
}
