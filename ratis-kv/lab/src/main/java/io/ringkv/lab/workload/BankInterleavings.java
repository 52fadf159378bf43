package io.ringkv.lab.workload;

import io.ringkv.client.Batch;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Transaction;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.Bank.Transfer;
import io.ringkv.lab.workload.Workload.Operator;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.StepwiseCommit;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * A caller of {@link BankWorkload} that produces, in turn, three interleavings that are too rare to wait for. It has
 * banks of its own, so it does not depend on the throughput or on what other callers do. Used by one thread.
 */
final class BankInterleavings implements Operator {
    private static final int KEYS_MAX = 16;

    /** No run can empty such an account by transfers of 1, so they need no condition. */
    private static final long AMPLE_BALANCE = 1_000_000_000;

    /** Well below the second after which the shards abort a part. */
    private static final long HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    private final Bank pair;
    private final Bank coin;
    private final Bank wide;
    private long turn;

    /** @param keys names that lie on all shards */
    BankInterleavings(KeySpace space, List<String> keys, int number) {
        List<String> spread = keys.subList(0, Math.min(keys.size(), KEYS_MAX));
        List<String> one = List.of(keys.get(number % keys.size()));
        List<Long> oneCoin = IntStream.range(0, spread.size())
                .mapToObj(i -> i == 0 ? 1L : 0L)
                .toList();
        pair = Bank.of(space, "pair" + number, one, List.of(AMPLE_BALANCE, AMPLE_BALANCE));
        coin = Bank.of(space, "lone" + number, spread, oneCoin);
        wide = Bank.of(space, "wide" + number, spread, Collections.nCopies(spread.size(), AMPLE_BALANCE));
        turn = number;
    }

    List<Bank> banks() {
        return List.of(pair, coin, wide);
    }

    @Override
    public WorkloadCall next() {
        return switch ((int) (turn++ % 3)) {
            case 0 -> read(pair, this::readUnderSharedLocks);
            case 1 -> read(coin, this::readBehindTheCoin);
            default -> holdPartsOnAllShards();
        };
    }

    /** An attempt of a read-only transaction. It returns the balances, or nothing after a conflict. */
    private interface Attempt {
        Optional<List<Long>> read(Access access);
    }

    /** A correct cluster refuses the attempt, which is then repeated undisturbed. */
    private static WorkloadCall read(Bank bank, Attempt attempt) {
        return new WorkloadCall(
                Function.BALANCES,
                bank.name(),
                Datum.nothing(),
                access -> attempt.read(access)
                        .map(balances -> Answer.of(Bank.numbers(balances)))
                        .orElseGet(() -> bank.balances(false).action().perform(access)));
    }

    /**
     * A plain batch moves money between two reads under shared locks. It must wait until the shard has aborted the
     * reader's part, and then the reader's TXN is refused.
     */
    private Optional<List<Long>> readUnderSharedLocks(Access access) {
        StepwiseCommit locks = StepwiseCommit.locking(access, pair.accounts());
        if (!locks.prepare()) {
            return Optional.empty();
        }
        Transfer transfer = new Transfer(pair, 0, 1, 1);
        List<Long> balances = new ArrayList<>();
        try {
            balances.add(balance(transfer.source(), access));
            access.alongside(transfer.call(other ->
                    other.blocking().batch(increments(transfer), other.write()).applied()));
            balances.add(balance(transfer.target(), access));
        } catch (RingKvException e) {
            locks.abort();
            throw e;
        }
        return locks.decide() ? Optional.of(balances) : Optional.empty();
    }

    /**
     * The coin moves so that both rounds of a read-only transaction find every account absent. Only the revision of the
     * last deletion tells the transaction that they were never absent together.
     */
    private Optional<List<Long>> readBehindTheCoin(Access access) {
        List<Bytes> accounts = coin.accounts();
        List<Integer> byShard = IntStream.range(0, accounts.size())
                .boxed()
                .sorted(Comparator.comparing(account -> access.shardOf(accounts.get(account))))
                .toList();
        int atHome = byShard.get(0);
        int atParticipant = byShard.get(byShard.size() - 1);
        Map<Bytes, KeyValue> found =
                access.blocking().multiGet(accounts, access.read()).entries();
        int owner = byShard.stream()
                .filter(account -> found.containsKey(accounts.get(account)))
                .findFirst()
                .orElse(atHome);
        if (owner == atParticipant) {
            move(atParticipant, atHome, access);
            return Optional.empty();
        }

        Transaction reader = access.client().begin(access.timeout());
        Access.await(reader.getAll(accounts.stream()
                .filter(account -> !account.equals(accounts.get(owner)))
                .toList()));
        move(owner, atParticipant, access);
        Map<Bytes, Bytes> values = Access.await(reader.getAll(accounts));

        // The second round reads the home before the coin arrives, and waits at the participant until it has left.
        AtomicReference<CompletableFuture<Void>> secondRound = new AtomicReference<>();
        Transfer back = new Transfer(coin, atParticipant, atHome, 1);
        access.alongside(back.call(other -> back.ifUnchanged(other, batch -> {
            StepwiseCommit commit = StepwiseCommit.writing(other, batch);
            if (!commit.prepare()) {
                return false;
            }
            secondRound.set(reader.commit());
            // This read follows that of the second round on the same connection.
            access.client()
                    .multiGet(List.of(back.target()), access.read())
                    .handle((result, failure) -> true)
                    .join();
            return commit.decide();
        })));
        CompletableFuture<Void> validation = secondRound.get();
        return validation != null && isValid(validation)
                ? Optional.of(accounts.stream()
                        .map(account -> Bank.balance(Optional.ofNullable(values.get(account))))
                        .toList())
                : Optional.empty();
    }

    private void move(int from, int to, Access access) {
        Transfer transfer = new Transfer(coin, from, to, 1);
        access.alongside(transfer.call(transfer::inTransaction));
    }

    private static boolean isValid(CompletableFuture<Void> validation) {
        try {
            Access.await(validation);
            return true;
        } catch (RingKvException e) {
            if (e.code() == ErrorCode.TXN_CONFLICT) {
                return false;
            }
            throw e;
        }
    }

    /** Keeps a part open on each shard but the home, so that most snapshots have one that is committed later. */
    private WorkloadCall holdPartsOnAllShards() {
        Transfer transfer = new Transfer(wide, 0, wide.accounts().size() - 1, 1);
        return transfer.call(access -> {
            StepwiseCommit commit = StepwiseCommit.writing(access, increments(transfer));
            if (!commit.prepare()) {
                return false;
            }
            LockSupport.parkNanos(HOLD_NANOS);
            return commit.decide();
        });
    }

    /** Increments every account of the bank, those outside the transfer by 0. */
    private static Batch increments(Transfer transfer) {
        Batch.Builder batch = Batch.builder();
        for (Bytes account : transfer.bank().accounts()) {
            int sign = account.equals(transfer.source()) ? -1 : account.equals(transfer.target()) ? 1 : 0;
            batch.increment(account, sign * transfer.amount());
        }
        return batch.build();
    }

    private static long balance(Bytes account, Access access) {
        return Bank.balance(
                access.blocking().get(account, access.read()).entry().map(KeyValue::value));
    }
}
