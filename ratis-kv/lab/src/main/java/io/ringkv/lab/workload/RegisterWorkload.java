package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.DeleteResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.GetResult;
import io.ringkv.client.KeyValue;
import io.ringkv.client.PutResult;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.keys.UniqueValues;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.FreshNames;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A workload of read, write, cas, delete and increment on registers. Reads go to leaders, by the caller's own client or
 * by one that never writes, or with the session token of all callers to any replica.
 */
public final class RegisterWorkload implements Workload {
    private final KeySpace space;
    private final FreshNames keys;
    private final int callers;
    private final boolean readsInSessions;

    /**
     * @param keys names of the registers
     * @param callers most callers there will be
     */
    public RegisterWorkload(KeySpace space, List<String> keys, int callers) {
        this(space, new FreshNames(keys), callers, true);
    }

    /** @param readsInSessions not if others write whose session tokens the clients do not know */
    RegisterWorkload(KeySpace space, FreshNames keys, int callers, boolean readsInSessions) {
        this.space = space;
        this.keys = keys;
        this.callers = callers;
        this.readsInSessions = readsInSessions;
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        return new Caller(new UniqueValues(number, callers), random)::next;
    }

    @Override
    public List<Read> readsOf(State state) {
        return keys.all().stream()
                .map(key -> new Read(Function.READ, key, state.get(space.key(key))))
                .toList();
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return keys.all().stream().map(this::read).toList();
    }

    /** One caller; remembers what it saw last, to have something to compare with. */
    private final class Caller {
        private final UniqueValues values;
        private final SplittableRandom random;
        private final Map<String, Datum> seen = new HashMap<>();
        /** Revisions of this caller's last values. The values are unique, so value and revision are equivalent. */
        private final Map<String, Long> revisions = new HashMap<>();

        Caller(UniqueValues values, SplittableRandom random) {
            this.values = values;
            this.random = random;
        }

        WorkloadCall next() {
            return keys.watched(next(keys.any(random)));
        }

        private WorkloadCall next(String key) {
            int choice = random.nextInt(100);
            if (choice < 20) {
                return noting(key, read(key));
            }
            if (choice < 35) {
                return noting(key, readElsewhere(key));
            }
            if (choice < 45) {
                return noting(key, readsInSessions ? sessionRead(key) : read(key));
            }
            if (choice < 75) {
                return write(key);
            }
            if (choice < 90) {
                return compareAndSet(key);
            }
            return choice < 94 ? delete(key) : increment(key);
        }

        private WorkloadCall noting(String key, WorkloadCall read) {
            return new WorkloadCall(read.function(), key, read.input(), access -> {
                Answer answer = read.action().perform(access);
                saw(key, answer.output());
                return answer;
            });
        }

        private WorkloadCall write(String key) {
            String value = values.next();
            return new WorkloadCall(Function.WRITE, key, Datum.of(value), access -> {
                PutResult result = access.blocking().put(space.key(key), Bytes.utf8(value), access.write());
                wrote(key, value, result.revision());
                return Answer.done();
            });
        }

        private void wrote(String key, String value, long revision) {
            seen.put(key, Datum.of(value));
            revisions.put(key, revision);
        }

        private void saw(String key, Datum value) {
            if (!value.equals(seen.put(key, value))) {
                revisions.remove(key);
            }
        }

        private Expectation expectation(String key, @Nullable String seenValue) {
            Long revision = revisions.get(key);
            if (revision != null && random.nextBoolean()) {
                return Expectation.revision(revision);
            }
            return seenValue == null ? Expectation.absent() : Expectation.value(Bytes.utf8(seenValue));
        }

        private WorkloadCall compareAndSet(String key) {
            Datum expected = seen.getOrDefault(key, Datum.nothing());
            String value = values.next();
            Expectation expectation = expectation(key, expected.text());
            return new WorkloadCall(Function.CAS, key, Datum.of(List.of(expected, Datum.of(value))), access -> {
                CompareAndSetResult result =
                        access.blocking().compareAndSet(space.key(key), expectation, Bytes.utf8(value), access.write());
                if (result.applied()) {
                    wrote(key, value, result.revision());
                    return Answer.done();
                }
                Answer answer = refusal(result);
                saw(key, answer.output());
                return answer;
            });
        }
    }

    /** What was there is known if the answer has it, or says that there was nothing. */
    private static Answer refusal(CompareAndSetResult result) {
        if (result.current().isPresent()) {
            return Answer.refused(Datum.of(KeySpace.text(result.current().get().value())));
        }
        boolean absent = result.revision() == 0 && result.refusal().orElse(null) != ErrorCode.KEY_EXISTS;
        return absent ? Answer.refused(Datum.nothing()) : Answer.refusedUnseen();
    }

    /** Reads from the leader. */
    WorkloadCall read(String key) {
        return new WorkloadCall(
                Function.READ,
                key,
                Datum.nothing(),
                access -> value(access.blocking().get(space.key(key), access.read())));
    }

    private WorkloadCall readElsewhere(String key) {
        return new WorkloadCall(
                Function.READ,
                key,
                Datum.nothing(),
                access -> value(access.reader().blocking().get(space.key(key), access.read())));
    }

    private WorkloadCall sessionRead(String key) {
        return new WorkloadCall(
                Function.SESSION_READ,
                key,
                Datum.nothing(),
                access -> value(access.blocking().get(space.key(key), access.sessionRead())));
    }

    private static Answer value(GetResult result) {
        return Answer.of(result.entry()
                .map(KeyValue::value)
                .map(KeySpace::text)
                .map(Datum::of)
                .orElse(Datum.nothing()));
    }

    private WorkloadCall delete(String key) {
        return new WorkloadCall(Function.DELETE, key, Datum.nothing(), access -> {
            DeleteResult result = access.blocking().delete(space.key(key), access.write());
            return Answer.of(Datum.of(Boolean.toString(result.existed())));
        });
    }

    private WorkloadCall increment(String key) {
        return new WorkloadCall(
                Function.INCREMENT,
                key,
                Datum.of(1),
                access -> Answer.of(Datum.of(access.blocking()
                        .increment(space.key(key), 1, access.write())
                        .value())));
    }
}
