package io.ringkv.server.agent;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.ringkv.auth.AccessControl;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.LedgerReplica;
import io.ringkv.rpc.ManagerRecoveryGrpc;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ReadLedgerRequest;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ServerLedger;
import io.ringkv.rpc.support.Unary;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets {@code ringkv manager recover} read this server's ledger and fence the old managers. Thread-safe; requests run
 * one at a time on a thread of their own, because they wait for the disk.
 */
public final class ManagerRecoveryService extends ManagerRecoveryGrpc.ManagerRecoveryImplBase implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ManagerRecoveryService.class);
    private static final int QUEUED_MAX = 16;

    /** A term is never lowered, so one that leaves no room for later recoveries is refused. */
    private static final long TERM_MAX = 1L << 52;

    private final Supplier<ProcessIdentity> identity;
    private final ReplicaHost host;
    private final ReplicaLedger ledger;
    private final ShardMapPublisher maps;
    private final AccessControl access;
    private final ExecutorService worker = Threads.worker("manager-recovery", QUEUED_MAX);

    public ManagerRecoveryService(
            Supplier<ProcessIdentity> identity,
            ReplicaHost host,
            ReplicaLedger ledger,
            ShardMapPublisher maps,
            AccessControl access) {
        this.access = access;
        this.identity = identity;
        this.host = host;
        this.ledger = ledger;
        this.maps = maps;
    }

    @Override
    public void readLedger(ReadLedgerRequest request, StreamObserver<ServerLedger> reply) {
        answer(request.getClusterId(), reply, () -> {
            // The fence comes first, so that no instruction is accepted after the reports were made.
            long before = fence(request.getFenceTerm());
            ProcessIdentity self = identity.get();
            return ServerLedger.newBuilder()
                    .setServer(self.getServer())
                    .setVersion(self.getVersion())
                    .setLevelHighest(FeatureLevel.HIGHEST)
                    .setManagerTerm(before)
                    .setAccessRules(access.rules())
                    .setRingEpoch(ringEpoch())
                    .addAllReplicas(host.reports().stream().map(this::replica).toList())
                    .build();
        });
    }

    private LedgerReplica replica(ReplicaReport report) {
        LedgerEntry entry = Objects.requireNonNull(ledger.entry(IdMessages.groupId(report.getGroupId())));
        return LedgerReplica.newBuilder()
                .setReport(report)
                .setRange(ShardMapMessages.toMessage(entry.range()))
                .setRangeEpoch(entry.rangeEpoch())
                .setLevel(entry.level())
                .build();
    }

    /** Returns the highest term that was accepted before. */
    private long fence(long term) {
        if (term < 0 || term > TERM_MAX) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "manager term: " + term + " (expected: 0 to " + TERM_MAX + ")");
        }
        long before = ledger.present().managerTerm();
        if (term > before) {
            ledger.change(present -> present.withManagerTerm(term));
            LOG.info("event=managers-fenced belowTerm={} before={}", term, before);
        }
        return before;
    }

    private long ringEpoch() {
        return maps.current().map(ShardMap::ringEpoch).orElse(0L);
    }

    private void checkCluster(ByteString claimed) {
        if (claimed.isEmpty() || !claimed.equals(identity.get().getClusterId())) {
            throw new RingKvException(
                    ErrorCode.WRONG_CLUSTER, "This server does not belong to the cluster that the request names");
        }
    }

    private <T> void answer(ByteString cluster, StreamObserver<T> reply, Supplier<T> work) {
        CompletableFuture<T> result;
        try {
            checkCluster(cluster);
            result = CompletableFuture.supplyAsync(work, worker);
        } catch (RingKvException e) {
            result = CompletableFuture.failedFuture(e);
        } catch (RejectedExecutionException e) {
            result = CompletableFuture.failedFuture(new RingKvException(
                    ErrorCode.OVERLOADED, "This server is stopping, or busy with other recovery requests", e));
        }
        Unary.answer(result, reply);
    }

    @Override
    public void close() throws InterruptedException {
        Threads.end(worker);
    }
}
