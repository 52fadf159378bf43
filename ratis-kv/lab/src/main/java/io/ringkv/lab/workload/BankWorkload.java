package io.ringkv.lab.workload;

import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.Bank.Transfer;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.UnreliableCommit;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A workload that moves money between accounts and reads all accounts of a bank at once. The key of an empty account is
 * deleted, so transactions also depend on keys that are absent.
 *
 * <p>Every fourth caller commits as a failing client would ({@link UnreliableCommit}). Its locks stay for a second, so
 * it has a bank of its own. Another fourth provokes rare interleavings ({@link BankInterleavings}).
 */
final class BankWorkload implements Workload {
    private static final int KEYS_PER_BANK = 5;
    private static final int ACCOUNTS_PER_KEY = 2;
    private static final long OPENING_BALANCE = 5;
    private static final int CALLERS_PER_TEAM = 4;
    private static final int PROVOKING_CALLER = 2;
    private static final int UNRELIABLE_CALLER = 3;

    private final List<Bank> shared = new ArrayList<>();
    private final List<Bank> unreliable = new ArrayList<>();
    private final List<BankInterleavings> provoking = new ArrayList<>();

    /** @param keys keys that cover all shards; each account is on the shard of one of them */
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
        return banks().map(Bank::open).toList();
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
                return bank.balancesInSnapshot();
            }
            return choice < 3 ? bank.balances(choice == 0) : anyTransfer(bank, isUnreliable, random);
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
        return banks().map(bank -> bank.balances(false)).toList();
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
}
