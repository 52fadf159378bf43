package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A workload that adds unique elements to a set, one key each, and reads them all at the end. Detects lost writes
 * cheaply.
 */
public final class SetWorkload implements Workload {
    private static final String SET = "set";

    private final KeySpace space;
    private final AtomicLong elements = new AtomicLong();

    /** A new set. */
    public SetWorkload(KeySpace space) {
        this.space = space;
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        return () -> add(Long.toString(elements.getAndIncrement()));
    }

    @Override
    public List<Read> readsOf(State state) {
        return List.of(new Read(
                Function.MEMBERS,
                SET,
                Datum.of(List.copyOf(state.under(space.parts(SET)).values()))));
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return List.of(members());
    }

    private WorkloadCall add(String element) {
        return new WorkloadCall(Function.ADD, SET, Datum.of(element), access -> {
            access.blocking().put(space.part(SET, element), Bytes.utf8(element), access.write());
            return Answer.done();
        });
    }

    private WorkloadCall members() {
        return new WorkloadCall(Function.MEMBERS, SET, Datum.nothing(), access -> {
            List<Datum> found = new ArrayList<>();
            ScanRequest request = ScanRequest.prefix(space.parts(SET)).withTimeout(access.timeout());
            try (Scan scan = access.blocking().scan(request)) {
                while (scan.hasNext()) {
                    KeyValue entry = scan.next();
                    found.add(Datum.of(entry.value().toUtf8()));
                }
            }
            return Answer.of(Datum.of(found));
        });
    }
}
