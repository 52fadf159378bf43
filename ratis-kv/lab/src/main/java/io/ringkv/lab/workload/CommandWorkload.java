package io.ringkv.lab.workload;

import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.keys.UniqueValues;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.lab.workload.call.Answer;
import io.ringkv.lab.workload.call.CommandProcess;
import io.ringkv.lab.workload.call.FreshNames;
import io.ringkv.support.json.JsonTreeReader;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A register workload in which some callers use the command line, with one process per operation. The output must be
 * linearizable with all other operations, and the exit code must match the outcome.
 */
public final class CommandWorkload implements Workload {
    /** One of so many callers: processes take a hundred times longer than calls. */
    private static final int ONE_OF = 4;

    private static final int NOT_FOUND = 3;
    private static final int REFUSED = 4;

    private final RegisterWorkload registers;
    private final KeySpace space;
    private final FreshNames keys;
    private final int callers;
    /** A private register for each command-line caller; a shared one would change long before its next cas runs. */
    private final List<FreshNames> own;

    /**
     * @param keys names of the registers
     * @param callers most callers there will be
     */
    public CommandWorkload(KeySpace space, List<String> keys, int callers) {
        this.space = space;
        this.keys = new FreshNames(keys);
        this.registers = new RegisterWorkload(space, this.keys, callers, false);
        this.callers = callers;
        this.own = IntStream.rangeClosed(0, callers / ONE_OF)
                .mapToObj(caller -> new FreshNames(List.of("t" + caller)))
                .toList();
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        return number % ONE_OF == 0
                ? new CommandCaller(new UniqueValues(number, callers), own.get(number / ONE_OF), random)::next
                : registers.operator(number, random);
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        Stream<WorkloadCall> typed =
                own.stream().flatMap(names -> names.all().stream()).map(registers::read);
        return Stream.concat(registers.lastCalls().stream(), typed).toList();
    }

    /** A caller that uses the command line. It remembers the last value seen, as the expected value of a cas. */
    private final class CommandCaller {
        private final UniqueValues values;
        private final FreshNames own;
        private final SplittableRandom random;
        private final Map<String, Datum> seen = new HashMap<>();

        CommandCaller(UniqueValues values, FreshNames own, SplittableRandom random) {
            this.values = values;
            this.own = own;
            this.random = random;
        }

        WorkloadCall next() {
            FreshNames names = random.nextBoolean() ? own : keys;
            return names.watched(next(names.any(random)));
        }

        private WorkloadCall next(String key) {
            return switch (random.nextInt(8)) {
                case 0, 1, 2 -> get(key);
                case 3, 4 -> put(key);
                case 5 -> compareAndSet(key);
                case 6 -> delete(key);
                default -> increment(key);
            };
        }

        private WorkloadCall get(String key) {
            return new WorkloadCall(Function.READ, key, Datum.nothing(), access -> {
                CommandProcess ended = run(access, 0, NOT_FOUND, "get", name(key));
                Datum found = ended.exitCode() == 0 ? Datum.of(ended.out()) : Datum.nothing();
                seen.put(key, found);
                return Answer.of(found);
            });
        }

        private WorkloadCall put(String key) {
            String value = values.next();
            return new WorkloadCall(Function.WRITE, key, Datum.of(value), access -> {
                run(access, 0, 0, "put", name(key), value);
                seen.put(key, Datum.of(value));
                return Answer.done();
            });
        }

        private WorkloadCall compareAndSet(String key) {
            Datum expected = seen.getOrDefault(key, Datum.nothing());
            String text = expected.text();
            String value = values.next();
            return new WorkloadCall(Function.CAS, key, Datum.of(List.of(expected, Datum.of(value))), access -> {
                CommandProcess ended = text == null
                        ? run(access, 0, REFUSED, "cas", name(key), value, "--if-absent", "-o", "json")
                        : run(access, 0, REFUSED, "cas", name(key), value, "--expect", text, "-o", "json");
                Answer answer = ended.exitCode() == 0 ? Answer.done() : refusal(ended);
                seen.put(key, ended.exitCode() == 0 ? Datum.of(value) : answer.output());
                return answer;
            });
        }
    }

    private WorkloadCall delete(String key) {
        return new WorkloadCall(Function.DELETE, key, Datum.nothing(), access -> {
            CommandProcess ended = run(access, 0, NOT_FOUND, "del", name(key));
            return Answer.of(Datum.of(Boolean.toString(ended.exitCode() == 0)));
        });
    }

    private WorkloadCall increment(String key) {
        return new WorkloadCall(
                Function.INCREMENT,
                key,
                Datum.of(1),
                access ->
                        Answer.of(Datum.of(run(access, 0, 0, "incr", name(key)).out())));
    }

    private String name(String key) {
        return KeySpace.text(space.key(key));
    }

    private static CommandProcess run(Access access, int done, int otherwise, String... words) {
        CommandProcess ended = CommandProcess.run(access.endpoints(), access.timeout(), List.of(words));
        ended.expect(done, otherwise);
        return ended;
    }

    /** What was there is known if the document has it, or says that there was nothing. */
    private static Answer refusal(CommandProcess ended) {
        try {
            if (JsonTreeReader.read(ended.out()) instanceof Map<?, ?> refused) {
                if (refused.get("value") instanceof String value) {
                    return Answer.refused(Datum.of(value));
                }
                boolean absent = Long.valueOf(0).equals(refused.get("revision"))
                        && "VALUE_MISMATCH".equals(refused.get("refusal"));
                return absent ? Answer.refused(Datum.nothing()) : Answer.refusedUnseen();
            }
        } catch (IOException e) {
            throw ended.contradiction();
        }
        throw ended.contradiction();
    }
}
