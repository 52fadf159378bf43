package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks locks and leases: fencing tokens rise, the guarded write of a former holder is refused, no key is removed
 * while its lease lives, and an ended lease never returns. Used once, by one thread.
 */
public final class LockChecker implements Checker {
    private static final Comparator<Operation> BY_COMPLETION = Comparator.comparingInt(Operation::completed);

    private final Findings findings = new Findings();

    /** The operations on each lease and its attached key. */
    private final Map<String, List<Operation>> leases = new TreeMap<>();

    @Override
    public CheckResult check(History history) {
        List<Operation> operations = history.operations().stream()
                .filter(operation -> operation.function().subject() == Subject.LOCK)
                .toList();
        Map<String, List<Operation>> locks = new TreeMap<>();
        for (Operation operation : operations) {
            boolean onLock = operation.function() == Function.ACQUIRE
                    || operation.function() == Function.RELEASE
                    || operation.function() == Function.GUARDED_WRITE;
            (onLock ? locks : leases)
                    .computeIfAbsent(operation.key(), key -> new ArrayList<>())
                    .add(operation);
        }
        locks.values().forEach(this::checkLock);
        leases.forEach(this::checkLease);
        int acquired = succeeded(operations, Function.ACQUIRE).size();
        List<Operation> writes = of(operations, Function.GUARDED_WRITE);
        long accepted = writes.stream().filter(Operation::isOk).count();
        String counts = succeeded(operations, Function.ATTACH).size() + " leases, " + acquired + " acquisitions, "
                + accepted + " guarded writes accepted and "
                + writes.stream().filter(Operation::isRefused).count() + " refused";
        String doubt = accepted == 0 ? "no guarded write was accepted, so refusals prove nothing" : "";
        return findings.result(
                Subject.LOCK,
                operations,
                "tokens rise, former holders are refused, leases keep their keys",
                doubt,
                counts);
    }

    private void checkLock(List<Operation> operations) {
        NavigableMap<Long, Operation> holders = new TreeMap<>();
        for (Operation acquisition : succeeded(operations, Function.ACQUIRE)) {
            Operation other = holders.putIfAbsent(number(acquisition.output()), acquisition);
            if (other != null) {
                report("two holders got token " + acquisition.output(), acquisition, other);
            }
        }
        Map<Long, List<Operation>> uses = new HashMap<>();
        for (Operation operation : operations) {
            if (operation.function() != Function.ACQUIRE) {
                uses.computeIfAbsent(number(operation.input()), token -> new ArrayList<>())
                        .add(operation);
            }
        }
        // Among the holders of higher tokens, the one that was told first.
        Operation successor = null;
        for (Map.Entry<Long, Operation> holder : holders.descendingMap().entrySet()) {
            checkHolder(holder.getValue(), uses.getOrDefault(holder.getKey(), List.of()), successor);
            if (successor == null || holder.getValue().completed() < successor.completed()) {
                successor = holder.getValue();
            }
        }
        for (Operation write : succeeded(operations, Function.GUARDED_WRITE)) {
            if (number(write.output()) > number(write.input())) {
                report("a write with token " + write.input() + " replaced one with token " + write.output(), write);
            }
        }
    }

    private void checkHolder(Operation acquisition, List<Operation> uses, @Nullable Operation successor) {
        if (successor != null && successor.precedes(acquisition)) {
            report("token " + acquisition.output() + " came after token " + successor.output(), acquisition, successor);
            return;
        }
        List<Operation> losses = new ArrayList<>(of(uses, Function.GUARDED_WRITE).stream()
                .filter(Operation::isRefused)
                .toList());
        if (successor != null) {
            losses.add(successor);
        }
        for (Operation loss : losses) {
            // Even a release that fails goes on to revoke the lease.
            if (of(uses, Function.RELEASE).stream().allMatch(loss::precedes)) {
                checkEnded(acquisition.input().toString(), "lock " + acquisition.key(), loss, acquisition);
            }
        }
        losses.addAll(succeeded(uses, Function.RELEASE));
        losses.stream().min(BY_COMPLETION).ifPresent(loss -> {
            for (Operation write : succeeded(uses, Function.GUARDED_WRITE)) {
                if (loss.precedes(write)) {
                    report(
                            "a former holder's write with token " + write.input() + " was accepted",
                            write,
                            acquisition,
                            loss);
                }
            }
        });
    }

    private void checkLease(String lease, List<Operation> operations) {
        for (Operation attachment : succeeded(operations, Function.ATTACH)) {
            succeeded(operations, Function.EXISTS).stream()
                    .filter(read -> attachment.precedes(read)
                            && read.output().toString().equals("false"))
                    .min(BY_COMPLETION)
                    .ifPresent(read -> checkEnded(lease, "the key of lease " + lease, read, attachment));
        }
        operations.stream()
                .filter(end -> end.function() == Function.REVOKE ? end.isOk() : end.isRefused())
                .min(BY_COMPLETION)
                .ifPresent(end -> succeeded(operations, Function.RENEW).stream()
                        .filter(end::precedes)
                        .findFirst()
                        .ifPresent(renewal -> report("lease " + lease + " was renewed after its end", renewal, end)));
    }

    /**
     * A key of the lease was found removed, so the lease must have ended by then. It had not if it was renewed later,
     * or if it was not revoked and its TTL cannot have run out.
     */
    private void checkEnded(String lease, String what, Operation loss, Operation creation) {
        List<Operation> operations = leases.getOrDefault(lease, List.of());
        boolean revoked = of(operations, Function.REVOKE).stream()
                .anyMatch(revocation -> revocation.mayHaveHappened() && !loss.precedes(revocation));
        for (Operation attachment : succeeded(operations, Function.ATTACH)) {
            List<Operation> extensions = new ArrayList<>(List.of(attachment));
            extensions.addAll(succeeded(operations, Function.RENEW));
            extensions.stream()
                    .filter(extension -> loss.precedes(extension)
                            || (!revoked && TimeToLive.outlasts(extension, number(attachment.input()), loss)))
                    .findFirst()
                    .ifPresent(extension ->
                            report(what + " was removed while its lease lived", loss, attachment, creation, extension));
        }
    }

    private static List<Operation> of(List<Operation> operations, Function function) {
        return operations.stream()
                .filter(operation -> operation.function() == function)
                .toList();
    }

    private static List<Operation> succeeded(List<Operation> operations, Function function) {
        return of(operations, function).stream().filter(Operation::isOk).toList();
    }

    private static long number(Datum datum) {
        return Long.parseLong(datum.toString());
    }

    private void report(String sentence, Operation culprit, Operation... others) {
        findings.report(culprit.key(), sentence, culprit, others);
    }
}
