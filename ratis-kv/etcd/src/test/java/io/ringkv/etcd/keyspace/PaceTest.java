package io.ringkv.etcd.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.common.limit.Limits;
import io.ringkv.fairness.FairShares;
import io.ringkv.fairness.Work;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class PaceTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(7);
    private static final Work LIST = new Work("noisy", Work.Kind.OTHER, Work.REQUEST);

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final FairShares shares = new FairShares(nanos(), name -> {});
    private final Pace pace = new Pace(shares, "noisy", channel.eventLoop());
    private final List<CompletableFuture<Reply>> sent = new ArrayList<>();

    @BeforeEach
    void freezeTime() {
        channel.freezeTime();
    }

    private long nanos() {
        return channel.eventLoop().ticker().nanoTime();
    }

    /** Lets a second pass, in which another keyspace has this latency beside lists of this size. */
    private void share(long tookMillis, long listedBytes) {
        for (int step = 0; step < 50; step++) {
            channel.advanceTimeBy(20, TimeUnit.MILLISECONDS);
            shares.finished(LIST, listedBytes, 0, nanos());
            shares.finished(Work.ofWrite("quiet", 0), 0, TimeUnit.MILLISECONDS.toNanos(tookMillis), nanos());
        }
    }

    private List<CompletableFuture<Reply>> write(int count) {
        return write(count, KeyspaceWriteOp.newBuilder());
    }

    private List<CompletableFuture<Reply>> write(int count, KeyspaceWriteOp.Builder write) {
        return Stream.generate(() -> pace.write(write, TIMEOUT, left -> send()))
                .limit(count)
                .toList();
    }

    private CompletableFuture<Reply> send() {
        sent.add(new CompletableFuture<>());
        return sent.get(sent.size() - 1);
    }

    private CompletableFuture<KeyspacePage> read(KeyspaceReadOp.Builder read) {
        return pace.read(read, TIMEOUT, left -> CompletableFuture.completedFuture(KeyspacePage.getDefaultInstance()));
    }

    @Test
    void aKeyspaceThatIsAloneSendsAllWritesAtOnce() {
        write(2_000);

        assertThat(sent).hasSize(2_000);
    }

    @Test
    void besideOthersAKeyspaceLeavesThemMostOfTheSessionWindow() {
        share(1, 0);
        List<CompletableFuture<Reply>> writes = write(2_000);
        assertThat(sent).hasSize(Pace.SENT_MAX);

        sent.get(0).complete(Reply.getDefaultInstance());
        channel.runPendingTasks();
        assertThat(sent).hasSize(Pace.SENT_MAX + 1);

        channel.advanceTimeBy(4, TimeUnit.SECONDS);
        sent.get(1).complete(Reply.getDefaultInstance());
        channel.runPendingTasks();
        assertThat(writes.subList(sent.size(), 2_000))
                .isNotEmpty()
                .allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void renewalsLeaveTheSessionWindowToANeighbourThatOnlyRenews() {
        write(40_000, KeyspaceWriteOp.newBuilder().setRenew(1));
        assertThat(sent).as("while it is alone").hasSize(Limits.SESSION_WINDOW);

        channel.advanceTimeBy(100, TimeUnit.MILLISECONDS);
        assertThat(new Pace(shares, "quiet", channel.eventLoop())
                        .write(
                                KeyspaceWriteOp.newBuilder().setRenew(1),
                                TIMEOUT,
                                left -> CompletableFuture.completedFuture(Reply.getDefaultInstance())))
                .isCompleted();
        List.copyOf(sent).forEach(each -> each.complete(Reply.getDefaultInstance()));
        channel.runPendingTasks();

        assertThat(sent).filteredOn(each -> !each.isDone()).hasSize(Pace.SENT_MAX);
    }

    @Test
    void aKeyspacesWritesDoNotHoldBackItsRenewals() {
        share(1, 0);
        write(2_000);
        write(1, KeyspaceWriteOp.newBuilder().setRenew(1));

        assertThat(sent).hasSize(Pace.SENT_MAX + 1);
    }

    @Test
    void theWritesOfLocksKeepToTheWindowAndAreNeverRefused() {
        share(1, 0);
        var locks = Stream.generate(() -> pace.writeOfLock(KeyspaceWriteOp.newBuilder(), this::send))
                .limit(2_000)
                .toList();
        assertThat(sent).hasSize(Pace.SENT_MAX);

        channel.advanceTimeBy(60, TimeUnit.SECONDS);
        sent.get(0).complete(Reply.getDefaultInstance());
        channel.runPendingTasks();

        assertThat(sent).hasSizeGreaterThan(Pace.SENT_MAX);
        assertThat(locks).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void readsOfLeasesKeepToAWindow() {
        share(1, 0);
        KeyspaceReadOp.Builder read = KeyspaceReadOp.newBuilder().setLease(KeyspaceReadOp.Lease.getDefaultInstance());
        for (int call = 0; call < 2_000; call++) {
            assertThat(pace.read(read, TIMEOUT, left -> send().thenApply(reply -> KeyspacePage.getDefaultInstance())))
                    .isNotDone();
        }

        assertThat(sent).hasSize(Pace.SENT_MAX);
    }

    @Test
    void aFloodOfListsHoldsBackNoHealthCheckWatchOrWriteOfItsKeyspace() {
        share(1, 0);
        share(10, 1 << 20);
        shares.finished(LIST, 1 << 30, 0, nanos());

        assertThat(read(KeyspaceReadOp.newBuilder().setRange(KeyspaceReadOp.Range.getDefaultInstance())))
                .isCompletedExceptionally();
        assertThat(read(KeyspaceReadOp.newBuilder().setDescribe(true))).isCompleted();
        assertThat(read(KeyspaceReadOp.newBuilder().setChanges(KeyspaceReadOp.Changes.getDefaultInstance())))
                .isCompleted();
        write(1);
        assertThat(sent).hasSize(1);
    }
}
