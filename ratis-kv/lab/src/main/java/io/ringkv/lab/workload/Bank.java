package io.ringkv.lab.workload;

import io.ringkv.client.Batch;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Accounts whose sum never changes, and the operations on them. The key of an empty account is deleted.
 *
 * @param opening the first balance of each account
 */
record Bank(String name, List<Bytes> accounts, List<Long> opening) {
    private static final long SLOW_READ_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** A bank whose accounts are on the shards of these keys, in turn. */
    static Bank of(KeySpace space, String name, List<String> keys, List<Long> opening) {
        List<Bytes> accounts = IntStream.range(0, opening.size())
                .mapToObj(i -> space.key(keys.get(i % keys.size()) + "." + name + "/" + i))
                .toList();
        return new Bank(name, accounts, opening);
    }

    /** A transfer between two accounts of a bank, given by their numbers. */
    record Transfer(Bank bank, int from, int to, long amount) {
        Bytes source() {
            return bank.accounts().get(from);
        }

        Bytes target() {
            return bank.accounts().get(to);
        }

        /** @param action performs the transfer, and returns whether it was applied */
        WorkloadCall call(Predicate<Access> action) {
            return new WorkloadCall(
                    Function.TRANSFER,
                    bank.name(),
                    numbers(List.of((long) from, (long) to, amount)),
                    access -> action.test(access) ? Answer.done() : Answer.refusedUnseen());
        }

        boolean inTransaction(Access access) {
            return access.blocking().transact(transaction -> move(this, transaction), access.write());
        }

        /** Reads the source with a plain get, then changes it if it is unchanged, and increments the target unread. */
        boolean ifUnchanged(Access access, Predicate<Batch> commit) {
            Optional<KeyValue> read =
                    access.blocking().get(source(), access.read()).entry();
            long left = balance(read.map(KeyValue::value)) - amount;
            if (left < 0) {
                return false;
            }
            Expectation unchanged = Expectation.revision(read.orElseThrow().modRevision());
            Batch.Builder debit = left == 0
                    ? Batch.builder().compareAndDelete(source(), unchanged)
                    : Batch.builder().compareAndSet(source(), unchanged, Bytes.utf8(Long.toString(left)));
            return commit.test(debit.increment(target(), amount).build());
        }
    }

    /** Safe to repeat after an unknown outcome. */
    WorkloadCall open() {
        return new WorkloadCall(
                Function.OPEN_ACCOUNTS,
                name,
                numbers(opening),
                access -> access.blocking()
                        .transact(
                                transaction -> {
                                    if (transaction.getAll(accounts).isEmpty()) {
                                        for (int i = 0; i < accounts.size(); i++) {
                                            set(transaction, accounts.get(i), opening.get(i));
                                        }
                                    }
                                    return Answer.done();
                                },
                                access.write()));
    }

    /** @param slowly whether to read one account after the other, so that transfers come in between */
    WorkloadCall balances(boolean slowly) {
        return new WorkloadCall(
                Function.BALANCES,
                name,
                Datum.nothing(),
                access -> access.blocking()
                        .transact(
                                transaction -> {
                                    if (!slowly) {
                                        transaction.getAll(accounts);
                                    }
                                    List<Long> balances = new ArrayList<>();
                                    for (Bytes account : accounts) {
                                        balances.add(balance(transaction.get(account)));
                                        LockSupport.parkNanos(slowly ? SLOW_READ_PAUSE_NANOS : 0);
                                    }
                                    return Answer.of(numbers(balances));
                                },
                                access.write()));
    }

    WorkloadCall balancesInSnapshot() {
        return new WorkloadCall(
                Function.BALANCES,
                name,
                Datum.nothing(),
                access -> Answer.of(numbers(access.readSnapshot(accounts).stream()
                        .map(Bank::balance)
                        .toList())));
    }

    private static boolean move(Transfer transfer, BlockingTransaction transaction) {
        Map<Bytes, Bytes> values = transaction.getAll(List.of(transfer.source(), transfer.target()));
        long left = balance(Optional.ofNullable(values.get(transfer.source()))) - transfer.amount();
        if (left < 0) {
            return false;
        }
        set(transaction, transfer.source(), left);
        set(transaction, transfer.target(), balance(transaction.get(transfer.target())) + transfer.amount());
        return true;
    }

    private static void set(BlockingTransaction transaction, Bytes account, long balance) {
        if (balance == 0) {
            transaction.delete(account);
        } else {
            transaction.put(account, Bytes.utf8(Long.toString(balance)));
        }
    }

    static long balance(Optional<Bytes> value) {
        return value.map(stored -> Long.parseLong(stored.toUtf8())).orElse(0L);
    }

    static Datum numbers(List<Long> numbers) {
        return Datum.of(numbers.stream().map(Datum::of).toList());
    }
}
