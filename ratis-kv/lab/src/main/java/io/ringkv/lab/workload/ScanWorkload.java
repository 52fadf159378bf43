package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.FreshNames;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** A workload that scans all shards in small pages while half of the entries are inserted and removed. */
public final class ScanWorkload implements Workload {
    private static final String ENTRIES = "scan";
    private static final int LASTING = 100;
    private static final int CHANGING = 100;
    private static final int PAGE = 17;

    private final KeySpace space;
    private final FreshNames changing = new FreshNames(IntStream.range(0, CHANGING)
            .mapToObj(number -> name(2 * number + 1))
            .toList());

    /** New entries. */
    public ScanWorkload(KeySpace space) {
        this.space = space;
    }

    @Override
    public List<WorkloadCall> firstCalls() {
        return IntStream.range(0, LASTING)
                .mapToObj(number -> insert(name(2 * number)))
                .toList();
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        return () -> {
            String name = changing.any(random);
            int choice = random.nextInt(20);
            return choice == 0 ? scan() : changing.watched(name, choice < 11 ? insert(name) : remove(name));
        };
    }

    @Override
    public List<Read> readsOf(State state) {
        return List.of(new Read(
                Function.SCAN,
                ENTRIES,
                Datum.of(List.copyOf(state.under(space.parts(ENTRIES)).values()))));
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return List.of(scan());
    }

    private static String name(int number) {
        return "%03d".formatted(number);
    }

    private WorkloadCall insert(String name) {
        return new WorkloadCall(Function.INSERT, ENTRIES, Datum.of(name), access -> {
            access.blocking().put(space.part(ENTRIES, name), Bytes.utf8(name), access.write());
            return Answer.done();
        });
    }

    private WorkloadCall remove(String name) {
        return new WorkloadCall(Function.REMOVE, ENTRIES, Datum.of(name), access -> {
            access.blocking().delete(space.part(ENTRIES, name), access.write());
            return Answer.done();
        });
    }

    private WorkloadCall scan() {
        return new WorkloadCall(Function.SCAN, ENTRIES, Datum.nothing(), access -> {
            List<Datum> found = new ArrayList<>();
            Bytes prefix = space.parts(ENTRIES);
            ScanRequest request =
                    ScanRequest.prefix(prefix).withPageEntries(PAGE).withTimeout(access.timeout());
            try (Scan scan = access.blocking().scan(request)) {
                while (scan.hasNext()) {
                    found.add(Datum.of(scan.next().key().toUtf8().substring(prefix.size())));
                }
            }
            return Answer.of(Datum.of(found));
        });
    }
}
