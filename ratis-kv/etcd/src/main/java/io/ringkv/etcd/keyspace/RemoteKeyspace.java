package io.ringkv.etcd.keyspace;

import com.ibm.etcd.api.ResponseHeader;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.admission.Admission;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.fairness.Work;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A keyspace as the port reaches it, wherever its shard is. */
public final class RemoteKeyspace {
    /** The timeout of a request to the shard, which equals etcd's default for its requests. */
    public static final Duration TIMEOUT = Duration.ofSeconds(7);

    /** Longer than an election. Two such waits end before etcdctl's timeout of 5 s. */
    private static final Duration SERIALIZABLE_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The term in every reply. The real one restarts in the child of a split, and some clients refuse a term that
     * falls.
     */
    public static final long TERM = 1;

    private final KeyspaceCalls calls;
    private final LongSupplier clusterId;
    private final long memberId;
    private final LongSupplier accessVersion;
    private final WatchHub hub;
    private final KnownLimits limits;
    private final AdmissionQueue queue;
    private final RandomGenerator random;
    private final RangeCounts counts = new RangeCounts();
    private @Nullable CompletableFuture<?> creation;

    /** @param accessVersion of the rules that this server enforces */
    public RemoteKeyspace(
            ShardCalls shards,
            String name,
            LongSupplier clusterId,
            long memberId,
            LongSupplier accessVersion,
            EventExecutor loop,
            Admission admission,
            RandomGenerator random,
            LongFunction<CompletableFuture<Void>> wakeups) {
        this.random = random;
        this.calls = new KeyspaceCalls(shards, name, TIMEOUT);
        this.clusterId = clusterId;
        this.memberId = memberId;
        this.accessVersion = accessVersion;
        this.limits = new KnownLimits(() -> serializableReads().read(KeyspaceReadOp.newBuilder()), loop);
        RatePermits permits = new RatePermits(
                read -> serializableReads().read(read), () -> limits.last().getRequestsPerSecond(), loop);
        this.queue = new AdmissionQueue(admission, name, permits, loop);
        this.hub = new WatchHub(this::read, wakeups, queue, loop);
    }

    public AdmissionQueue queue() {
        return queue;
    }

    public KnownLimits limits() {
        return limits;
    }

    public WatchHub hub() {
        return hub;
    }

    public RangeCounts counts() {
        return counts;
    }

    /** Returns a random lease id with 16 hexadecimal digits, as the ids of etcd have. */
    public long newLeaseId() {
        return random.nextLong(1L << 60, Long.MAX_VALUE);
    }

    /** Makes a write a bulk deletion with a new id. */
    public void markAsDeletion(KeyspaceWriteOp.Builder write, String user) {
        write.getDeletionBuilder().setId(random.nextLong() | 1).setUser(user);
    }

    public ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(clusterId.getAsLong())
                .setMemberId(memberId)
                .setRevision(revision)
                .setRaftTerm(TERM)
                .build();
    }

    /** Reads the current and the compacted revision. */
    public CompletableFuture<KeyspacePage> revisions() {
        return read(KeyspaceReadOp.newBuilder());
    }

    /** Returns a reader for one request that must be answered without a quorum too. */
    public SerializableReads serializableReads() {
        return serializableReads(SERIALIZABLE_TIMEOUT);
    }

    /** The same, with the time that a replica gets once no leader has answered. */
    public SerializableReads serializableReads(Duration staleTimeout) {
        KeyspaceCalls brief = within(SERIALIZABLE_TIMEOUT);
        return new SerializableReads(read -> creatingDefault(() -> brief.read(versioned(read))), within(staleTimeout));
    }

    /** Reads when the keyspace's {@linkplain #queue queue} allows it. */
    public CompletableFuture<KeyspacePage> read(KeyspaceReadOp.Builder read) {
        Work work = Work.ofRead(calls.name(), read);
        AdmissionQueue.Ticket ticket = queue.enter(work, TIMEOUT);
        return ticket.turn()
                .thenCompose(turn -> ticket.send(
                        work,
                        () -> read(read, TIMEOUT.minusNanos(ticket.waitedNanos())),
                        page -> Work.costOf(read, page)));
    }

    public CompletableFuture<KeyspacePage> read(KeyspaceReadOp.Builder read, Duration timeout) {
        return creatingDefault(() -> within(timeout).read(versioned(read).setNeedsSource(true)));
    }

    /** A read without a version gets the present one, so its caller must check the user's rights after the reply. */
    private KeyspaceReadOp.Builder versioned(KeyspaceReadOp.Builder read) {
        return read.hasAccessVersion() ? read : read.setAccessVersion(accessVersion.getAsLong());
    }

    private KeyspaceCalls within(Duration timeout) {
        return new KeyspaceCalls(calls.calls(), calls.name(), timeout);
    }

    /** Changes the keyspace, if it still has this id. */
    public CompletableFuture<Reply> administer(long id, KeyspaceAdminOp.Builder change) {
        return calls.administer(id, change);
    }

    public CompletableFuture<Reply> write(KeyspaceWriteOp.Builder write, Duration timeout) {
        if (write.hasTxn()) {
            hub.expectChange();
        }
        return creatingDefault(() -> within(timeout).write(write, random));
    }

    /**
     * Sends a request. If the default keyspace does not exist yet, creates it and sends the request again. The creation
     * names no former id, so it does not bring back a keyspace that an admin has deleted.
     */
    private <T> CompletableFuture<T> creatingDefault(Supplier<CompletableFuture<T>> request) {
        return request.get().exceptionallyCompose(failure -> {
            if (!Futures.hasCode(failure, ErrorCode.KEYSPACE_NOT_FOUND)
                    || !calls.name().equals(KeyspaceMessages.DEFAULT_NAME)) {
                return CompletableFuture.failedFuture(failure);
            }
            if (creation == null || creation.isCompletedExceptionally()) {
                creation = calls.create(KeyspaceAdminOp.Create.newBuilder(), random)
                        .exceptionallyCompose(refusal -> Futures.hasCode(refusal, ErrorCode.KEYSPACE_EXISTS)
                                ? CompletableFuture.completedFuture(0L)
                                : CompletableFuture.failedFuture(refusal));
            }
            return creation.thenCompose(created -> request.get());
        });
    }
}
