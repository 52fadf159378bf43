package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Checks banks. Every read must find the total with which the accounts were opened, and no negative balance. A read
 * after the last transfer must find in each account exactly what the transfers left there, except for those of unknown
 * outcome.
 */
public final class BankChecker implements Checker {
    private static final int SHOWN_TRANSFERS = 10;

    @Override
    public CheckResult check(History history) {
        List<Violation> violations = new ArrayList<>();
        String gap = "";
        long operations = 0;
        long unknown = 0;
        long transfers = 0;
        long reads = 0;
        for (Map.Entry<String, List<Operation>> entry :
                history.byKey(Subject.BANK).entrySet()) {
            String missing = new Bank(entry.getKey(), entry.getValue(), violations).check();
            gap = gap.isEmpty() ? missing : gap;
            for (Operation operation : entry.getValue()) {
                operations++;
                unknown += operation.outcome() == Outcome.INFO ? 1 : 0;
                transfers += operation.isOk() && operation.function() == Function.TRANSFER ? 1 : 0;
                reads += operation.isOk() && operation.function() == Function.BALANCES ? 1 : 0;
            }
        }
        if (gap.isEmpty() && transfers == 0) {
            gap = "no transfer was acknowledged, so nothing could be lost";
        }
        Verdict verdict = !violations.isEmpty() ? Verdict.VIOLATED : gap.isEmpty() ? Verdict.OK : Verdict.UNKNOWN;
        String finding = !violations.isEmpty() ? violations.get(0).sentence() : gap.isEmpty() ? "totals intact" : gap;
        String counts = transfers + " transfers acknowledged, " + reads + " reads, " + unknown + " of unknown outcome";
        return new CheckResult(Subject.BANK, verdict, finding + "; " + counts, operations, unknown, violations);
    }

    private static long[] numbers(Datum list) {
        return list.items().stream()
                .mapToLong(item -> Long.parseLong(item.toString()))
                .toArray();
    }

    /** The operations of one bank. */
    private record Bank(String name, List<Operation> operations, List<Violation> violations) {

        /** Adds the violations, and returns what the history lacks for a verdict; empty if nothing. */
        String check() {
            Operation opening = all(Function.OPEN_ACCOUNTS).stream()
                    .filter(Operation::isOk)
                    .findFirst()
                    .orElse(null);
            if (opening == null) {
                return "the accounts of " + name + " were never opened";
            }
            long[] opened = numbers(opening.input());
            List<Operation> transfers = all(Function.TRANSFER);
            for (Operation transfer : transfers) {
                if (Arrays.stream(numbers(transfer.input()), 0, 2).anyMatch(at -> at < 0 || at >= opened.length)) {
                    return transfer + " names an account that does not exist";
                }
            }
            int end = transfers.stream()
                    .mapToInt(transfer -> transfer.isOk() ? transfer.completed() : transfer.invoked())
                    .max()
                    .orElse(0);
            Operation last = null;
            for (Operation read : all(Function.BALANCES)) {
                if (read.isOk() && opening.precedes(read) && isBalanced(read, opened) && read.invoked() > end) {
                    last = read;
                }
            }
            if (last == null) {
                return "no read of " + name + " after the last transfer, so a loss would not be seen";
            }
            checkLast(last, opened, transfers);
            return "";
        }

        private List<Operation> all(Function function) {
            return operations.stream()
                    .filter(operation -> operation.function() == function && operation.mayHaveHappened())
                    .toList();
        }

        private boolean isBalanced(Operation read, long[] opened) {
            long[] balances = numbers(read.output());
            long total = Arrays.stream(balances).sum();
            long expected = Arrays.stream(opened).sum();
            if (balances.length != opened.length) {
                report("has " + balances.length + " accounts instead of " + opened.length, read);
            } else if (total != expected) {
                report("has a total of " + total + " instead of " + expected, read);
            } else if (Arrays.stream(balances).anyMatch(balance -> balance < 0)) {
                report("has a negative balance", read);
            } else {
                return true;
            }
            return false;
        }

        private void checkLast(Operation read, long[] opened, List<Operation> transfers) {
            long[] lowest = opened.clone();
            long[] highest = opened.clone();
            for (Operation transfer : transfers) {
                long[] input = numbers(transfer.input());
                int source = (int) input[0];
                int target = (int) input[1];
                lowest[source] -= input[2];
                highest[target] += input[2];
                if (transfer.isOk()) {
                    highest[source] -= input[2];
                    lowest[target] += input[2];
                }
            }
            long[] balances = numbers(read.output());
            for (int i = 0; i < balances.length; i++) {
                if (balances[i] < lowest[i] || balances[i] > highest[i]) {
                    String left = lowest[i] + (lowest[i] == highest[i] ? "" : " to " + highest[i]);
                    report("has " + balances[i] + " in account " + i + ", but the transfers leave " + left, read);
                    return;
                }
            }
        }

        private void report(String finding, Operation read) {
            if (violations.size() < CheckResult.MAX_VIOLATIONS) {
                List<Operation> before = operations.stream()
                        .filter(operation -> operation.function() == Function.TRANSFER && !read.precedes(operation))
                        .toList();
                List<Operation> window =
                        new ArrayList<>(before.subList(Math.max(0, before.size() - SHOWN_TRANSFERS), before.size()));
                window.add(read);
                window.sort(Comparator.comparingInt(Operation::invoked));
                violations.add(new Violation(name, "bank " + name + " " + finding, window, read, List.of()));
            }
        }
    }
}
