package io.ringkv.lab.workload;

import io.ringkv.client.Batch;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Snapshot;
import io.ringkv.lab.intercept.Gates;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.Workload.Operator;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.rpc.OperationType;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Like {@link ContentionWorkload}, for ranges. Its readers are slow enough that a write nearly always falls into an
 * optimistic attempt, so only claims let them finish, and only the order of the queue lets the writers go on.
 */
final class QueuesWorkload implements Workload {
    private static final int CALLERS_PER_TEAM = 8;
    private static final int KEYS = 16;
    private static final long SLOW_MILLIS = 200;

    private final KeySpace space;

    QueuesWorkload(KeySpace space) {
        this.space = space;
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        return () -> switch (number % CALLERS_PER_TEAM) {
            case 0 -> ExpiryProbe.call("queue", "take", access -> scan("queue", true, SLOW_MILLIS, access));
            case 1 -> insert("queue", random);
            case 2 -> ExpiryProbe.call("report", "snapshot", this::report);
            case 3 -> insert("report", random);
            case 4 -> insert("directory", random);
            default ->
                ExpiryProbe.call(
                        "directory",
                        "scan",
                        access -> scan("directory", false, random.nextLong(SLOW_MILLIS, 3 * SLOW_MILLIS), access));
        };
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return List.of();
    }

    private WorkloadCall insert(String name, SplittableRandom random) {
        Batch put = Batch.builder()
                .put(space.part(name, Integer.toString(random.nextInt(KEYS))), Bytes.empty())
                .build();
        return ExpiryProbe.call(name, "insert", access -> access.blocking().transact(put, access.write()));
    }

    /**
     * A consumer is slow before it locks the range, and other readers while they have it locked, so that their locks
     * overlap.
     */
    private void scan(String name, boolean takesFirst, long millis, Access access) {
        Gates.delaying(
                        access.reader(),
                        millis,
                        request -> request.type()
                                == (takesFirst
                                        ? OperationType.OPERATION_TYPE_PREPARE
                                        : OperationType.OPERATION_TYPE_TXN))
                .blocking()
                .transact(
                        transaction -> {
                            List<KeyValue> found = transaction.scan(ScanRequest.prefix(space.parts(name)));
                            found.stream().limit(takesFirst ? 1 : 0).forEach(first -> transaction.delete(first.key()));
                            return found;
                        },
                        access.write());
    }

    private void report(Access access) {
        RingKvClient slow = Gates.delaying(
                access.client(),
                SLOW_MILLIS,
                request -> Gates.changesOf(request).getConfirm());
        try (Snapshot snapshot = slow.blocking().snapshot(List.of(space.parts("report")), access.timeout())) {
            snapshot.count(ScanRequest.prefix(space.parts("report")).withTimeout(access.timeout()));
        }
    }
}
