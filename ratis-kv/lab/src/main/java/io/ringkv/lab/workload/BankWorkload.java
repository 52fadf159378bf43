package io.ringkv.lab.workload;

import io.ringkv.client.Batch;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A workload that moves money between accounts and reads all accounts of a bank at once. The key of an empty account is
 * deleted, so transactions also depend on keys that are absent.
 *
 * <p>Every fourth caller commits as a failing client would ({@link UnreliableCommit}). Its locks stay for a second, so it
 * has a bank of its own. Another fourth provokes rare interleavings ({@link BankInterleavings}).
 */
final class BankWorkload implements Workload {
    private static final int KEYS_PER_BANK = 5;
    private static final int ACCOUNTS_PER_KEY = 2;
    private static final long OPENING_BALANCE = 5;
    private static final int CALLERS_PER_TEAM = 4;
    private static final int PROVOKING_CALLER = 2;
    private static final int UNRELIABLE_CALLER = 3;
    private static final long SLOW_READ_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** @param opening the first balance of each account */
    record Bank(String name, List<Bytes> accounts, List<Long> opening) {
        /** A bank whose accounts lie with the keys, in turn. */
        static Bank of(KeySpace space, String name, List<String> keys, List<Long> opening) {
            List<Bytes> accounts = IntStream.range(0, opening.size())
                    .mapToObj(i -> space.key(keys.get(i % keys.size()) + "." + name + "/" + i))
                    .toList();
            return new Bank(name, accounts, opening);
        }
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

    private final List<Bank> shared = new ArrayList<>();
    private final List<Bank> unreliable = new ArrayList<>();
    private final List<BankInterleavings> provoking = new ArrayList<>();

    /** @param keys names that lie on all shards; the accounts lie with them */
    BankWorkload(KeySpace space, List<String> keys, int callers) {
        for (int first = 0; first + 1 < keys.size(); first += KEYS_PER_BANK) {
            List<String> own = keys.subList(first, Math.min(keys.size(), first + KEYS_PER_BANK));
            shared.add(bank(space, "b" + first, own));
            // A single coin deletes and creates its two accounts with every transfer.
            shared.add(Bank.of(space, "coin" + first, own, List.of(1L, 0L)));
        }
        for (int caller = 0; caller < callers; caller++) {
            int team = caller / CALLERS_PER_TEAM;
            if (caller % CALLERS_PER_TEAM == UNRELIABLE_CALLER) {
                unreliable.add(bank(space, "u" + team, keys.subList(0, Math.min(keys.size(), KEYS_PER_BANK))));
            } else if (caller % CALLERS_PER_TEAM == PROVOKING_CALLER) {
                provoking.add(new BankInterleavings(space, keys, team));
            }
        }
    }

    private static Bank bank(KeySpace space, String name, List<String> keys) {
        return Bank.of(space, name, keys, Collections.nCopies(ACCOUNTS_PER_KEY * keys.size(), OPENING_BALANCE));
    }

    private Stream<Bank> banks() {
        return Stream.concat(Stream.of(shared, unreliable), provoking.stream().map(BankInterleavings::banks))
                .flatMap(List::stream);
    }

    @Override
    public List<WorkloadCall> firstCalls() {
        return banks().map(BankWorkload::open).toList();
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        if (number % CALLERS_PER_TEAM == PROVOKING_CALLER) {
            return provoking.get(number / CALLERS_PER_TEAM);
        }
        boolean isUnreliable = number % CALLERS_PER_TEAM == UNRELIABLE_CALLER;
        return () -> {
            Bank bank = isUnreliable
                    ? unreliable.get(number / CALLERS_PER_TEAM)
                    : shared.get(random.nextInt(shared.size()));
            int choice = random.nextInt(10);
            if (choice == 3 && !isUnreliable) {
                return balancesInSnapshot(bank);
            }
            return choice < 3 ? balances(bank, choice == 0) : anyTransfer(bank, isUnreliable, random);
        };
    }

    @Override
    public List<Read> readsOf(State state) {
        return banks().map(bank -> new Read(
                        Function.BALANCES,
                        bank.name(),
                        Datum.of(bank.accounts().stream()
                                .map(account -> state.values().getOrDefault(account.toUtf8(), Datum.of(0)))
                                .toList())))
                .toList();
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return banks().map(bank -> balances(bank, false)).toList();
    }

    /** Safe to repeat after an unknown outcome. */
    private static WorkloadCall open(Bank bank) {
        return new WorkloadCall(
                Function.OPEN_ACCOUNTS,
                bank.name(),
                numbers(bank.opening()),
                access -> access.blocking()
                        .transact(
                                transaction -> {
                                    if (transaction.getAll(bank.accounts()).isEmpty()) {
                                        for (int i = 0; i < bank.accounts().size(); i++) {
                                            set(
                                                    transaction,
                                                    bank.accounts().get(i),
                                                    bank.opening().get(i));
                                        }
                                    }
                                    return Answer.done();
                                },
                                access.write()));
    }

    /** @param slowly whether to read one account after the other, so that transfers come in between */
    static WorkloadCall balances(Bank bank, boolean slowly) {
        return new WorkloadCall(
                Function.BALANCES,
                bank.name(),
                Datum.nothing(),
                access -> access.blocking()
                        .transact(
                                transaction -> {
                                    if (!slowly) {
                                        transaction.getAll(bank.accounts());
                                    }
                                    List<Long> balances = new ArrayList<>();
                                    for (Bytes account : bank.accounts()) {
                                        balances.add(balance(transaction.get(account)));
                                        LockSupport.parkNanos(slowly ? SLOW_READ_PAUSE_NANOS : 0);
                                    }
                                    return Answer.of(numbers(balances));
                                },
                                access.write()));
    }

    private static WorkloadCall balancesInSnapshot(Bank bank) {
        return new WorkloadCall(
                Function.BALANCES,
                bank.name(),
                Datum.nothing(),
                access -> access.hasSnapshots()
                        ? Answer.of(numbers(access.readSnapshot(bank.accounts()).stream()
                                .map(BankWorkload::balance)
                                .toList()))
                        : balances(bank, false).action().perform(access));
    }

    private static WorkloadCall anyTransfer(Bank bank, boolean isUnreliable, SplittableRandom random) {
        int size = bank.accounts().size();
        int source = random.nextInt(size);
        boolean isConditional = isUnreliable || random.nextInt(3) == 0;
        // The account half a bank away lies on the same shard, unless the bank has only two.
        boolean isPlain = isConditional && !isUnreliable && random.nextBoolean();
        int target = (source + (isPlain ? size / ACCOUNTS_PER_KEY : 1 + random.nextInt(size - 1))) % size;
        long amount = 1 + random.nextLong(bank.opening().get(0));
        Transfer transfer = new Transfer(bank, source, target, amount);
        if (!isConditional) {
            return transfer.call(transfer::inTransaction);
        }
        return transfer.call(access -> transfer.ifUnchanged(access, batch -> {
            if (access.shardOf(transfer.source()).equals(access.shardOf(transfer.target()))) {
                return access.blocking().batch(batch, access.write()).applied();
            }
            return isUnreliable
                    ? UnreliableCommit.run(access, batch, random)
                    : access.blocking().transact(batch, access.write()).applied();
        }));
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
