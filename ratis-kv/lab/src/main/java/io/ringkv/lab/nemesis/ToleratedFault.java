package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A fault under which calls must keep succeeding at normal latency. That holds only if it is the cluster's only fault
 * and the other servers are a majority, so it waits for a healthy cluster of at least three.
 */
final class ToleratedFault implements FaultAction {
    private static final Duration HEALING = Duration.ofSeconds(90);

    private final FaultAction fault;
    private final Members members;
    private final BooleanSupplier ended;

    /** @param ended whether the load is over */
    ToleratedFault(FaultAction fault, Members members, BooleanSupplier ended) {
        this.fault = fault;
        this.members = members;
        this.ended = ended;
    }

    @Override
    public List<String> words() {
        return fault.words();
    }

    @Override
    public boolean awaitPermission() throws IOException, InterruptedException {
        return members.servers().size() >= 3 && members.await(() -> members.problem() == null, HEALING, ended);
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        fault.inflict();
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        fault.undo();
    }
}
