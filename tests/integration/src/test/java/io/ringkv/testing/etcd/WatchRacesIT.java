package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.DeleteRangeResponse;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.PutResponse;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Whatever is delayed, fails or is compacted, each watch gets each of its changes once and in order, or learns that
 * they are gone.
 */
@RingKvTest(servers = 1, managers = 1, shards = 1)
final class WatchRacesIT {
    private static final int KEYS = 6;

    @Test
    void everyWatchGetsEveryChangeOnceAndInOrder(EmbeddedCluster cluster) {
        int events = 0;
        int compactedWatches = 0;
        for (int round = 0; round < 12 * SimulatedPort.TIMES; round++) {
            try (SimulatedPort port = new SimulatedPort(cluster)) {
                Run run = new Run(port, SimulatedPort.SEED + round);
                run.play(round % 2 == 1);
                for (Watcher watcher : run.watchers) {
                    events += watcher.received;
                    compactedWatches += watcher.isCompacted ? 1 : 0;
                }
            }
        }
        assertThat(events).isGreaterThan(1_000);
        assertThat(compactedWatches).isPositive();
    }

    /** @param previous the revision of the value that it replaced; 0 if there was none */
    private record Change(long revision, int key, boolean isDeletion, long previous) {}

    private static final class Run {
        final SimulatedPort port;
        final long seed;
        final SplittableRandom random;
        final List<Change> history = new ArrayList<>();
        final TreeMap<Integer, Long> stored = new TreeMap<>();
        final List<Watcher> watchers = new ArrayList<>();
        final long first;
        long revision;
        long compacted;

        Run(SimulatedPort port, long seed) {
            this.port = port;
            this.seed = seed;
            this.random = new SplittableRandom(seed);
            put(0, 1);
            first = revision;
        }

        ByteString key(int number) {
            return ByteString.copyFromUtf8(seed + "/" + number);
        }

        /** @param isSlowed whether the keyspace has a limit, so that the watchers get a page one after the other */
        void play(boolean isSlowed) {
            port.besideOthers(Duration.ofMillis(1), 0);
            port.pass(Duration.ofSeconds(1));
            port.besideOthers(Duration.ofMillis(1), 0);
            // Like other clients, this makes memory scarce, so that watches that are not read fall behind early.
            long taken = port.memory.pool().limit() / 2;
            port.memory.pool().take(null, taken);
            for (int step = 0; step < 400; step++) {
                if (isSlowed) {
                    port.besideOthers(Duration.ofHours(1), 1 << 20);
                }
                int choice = random.nextInt(100);
                if (choice < 10) {
                    put(random.nextInt(KEYS), random.nextInt(6) == 0 ? 600_000 : random.nextInt(12_000));
                } else if (choice < 12) {
                    deleteFrom(random.nextInt(KEYS));
                } else if (choice < 13 && revision > compacted) {
                    compacted = random.nextLong(Math.max(first, compacted + 1), revision + 1);
                    port.ask(
                            "kv/compaction",
                            CompactionRequest.newBuilder()
                                    .setRevision(compacted)
                                    .build(),
                            Message.class);
                } else if (choice < 17 || watchers.isEmpty()) {
                    watchers.add(new Watcher(this));
                } else if (choice < 35) {
                    watchers.get(random.nextInt(watchers.size())).act();
                } else {
                    port.step(random);
                }
            }
            for (int round = 0; round < 200 && !watchers.stream().allMatch(Watcher::isDone); round++) {
                port.settle();
                watchers.forEach(Watcher::read);
                port.pass(Duration.ofSeconds(1));
            }
            port.memory.pool().release(null, taken);
            assertThat(watchers).as("seed %d", seed).allMatch(Watcher::isDone);
        }

        void put(int key, int bytes) {
            var put = PutRequest.newBuilder().setKey(key(key)).setValue(ByteString.copyFrom(new byte[bytes]));
            revision = port.ask("kv/put", put.build(), PutResponse.class)
                    .getHeader()
                    .getRevision();
            history.add(new Change(revision, key, false, stored.getOrDefault(key, 0L)));
            stored.put(key, revision);
        }

        void deleteFrom(int key) {
            var delete = DeleteRangeRequest.newBuilder().setKey(key(key)).setRangeEnd(key(KEYS));
            revision = port.ask("kv/deleterange", delete.build(), DeleteRangeResponse.class)
                    .getHeader()
                    .getRevision();
            stored.tailMap(key).forEach((each, previous) -> history.add(new Change(revision, each, true, previous)));
            stored.tailMap(key).clear();
        }
    }

    private static final class Watcher {
        final Run run;
        final SimulatedPort.Call stream;
        final int from;
        final int to;
        final long start;
        final boolean wantsPrevKv;
        int received;
        int progressRequests;
        boolean isCompacted;
        boolean hasLeft;

        Watcher(Run run) {
            this.run = run;
            from = run.random.nextInt(KEYS);
            to = run.random.nextInt(from + 1, KEYS + 1);
            start = run.random.nextLong(run.random.nextBoolean() ? run.first : run.revision, run.revision + 2);
            wantsPrevKv = run.random.nextBoolean();
            var create = WatchCreateRequest.newBuilder()
                    .setKey(run.key(from))
                    .setRangeEnd(to == from + 1 ? ByteString.EMPTY : run.key(to))
                    .setStartRevision(start)
                    .setPrevKv(wantsPrevKv)
                    .setProgressNotify(true);
            stream = run.port.start(
                    "watch", WatchRequest.newBuilder().setCreateRequest(create).build());
        }

        void act() {
            int choice = run.random.nextInt(20);
            if (choice == 0) {
                hasLeft = true;
                stream.call.close();
            } else if (choice < 3) {
                progressRequests++;
                stream.call.receive(PortClient.parse("progress_request {}", WatchRequest.class)
                        .toByteArray());
            } else {
                read();
            }
        }

        List<Change> missing() {
            return run.history.stream()
                    .filter(change -> change.revision >= start && change.key >= from && change.key < to)
                    .skip(received)
                    .toList();
        }

        /** A stream ends if the shard fails while it handles a request. */
        boolean isDone() {
            return hasLeft
                    || stream.status != null
                    || (progressRequests == 0 && (isCompacted || missing().isEmpty()));
        }

        void read() {
            for (Message message : stream.take()) {
                WatchResponse reply = (WatchResponse) message;
                reply.getEventsList().forEach(this::check);
                progressRequests -= reply.getWatchId() == -1 ? 1 : 0;
                if (reply.getCanceled()) {
                    isCompacted = true;
                    assertThat(reply.getCompactRevision())
                            .as("seed %d", run.seed)
                            .isBetween(start + 1, run.compacted);
                } else if (!reply.getCreated() && !isCompacted) {
                    assertThat(missing())
                            .as("seed %d: changes up to the revision of a reply", run.seed)
                            .noneMatch(change ->
                                    change.revision <= reply.getHeader().getRevision());
                }
            }
        }

        void check(Event event) {
            assertThat(isCompacted ? List.<Change>of() : missing())
                    .as("seed %d: an event too many", run.seed)
                    .isNotEmpty();
            Change change = missing().get(0);
            received++;
            assertThat(List.of(
                            event.getKv().getModRevision(),
                            event.getKv().getKey(),
                            event.getType() == Event.EventType.DELETE))
                    .as("seed %d", run.seed)
                    .isEqualTo(List.of(change.revision, run.key(change.key), change.isDeletion));
            if (!wantsPrevKv || change.revision > run.compacted) {
                assertThat(event.getPrevKv().getModRevision())
                        .as("seed %d: prev_kv", run.seed)
                        .isEqualTo(wantsPrevKv ? change.previous : 0);
            }
        }
    }
}
