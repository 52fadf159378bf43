package io.ringkv.lab.workload.call;

import io.ringkv.common.error.Effect;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Supplies the names of registers, counters, groups or entries, and retires a name after a write of unknown outcome.
 * Such a write may take effect at any later time and could explain away a later loss, so little can be proved about a
 * name that stays in use. Safe for use by any thread.
 */
public final class FreshNames {
    private final List<String> first;
    /** How many names were given up, by the first. */
    private final Map<String, Integer> given = new ConcurrentHashMap<>();

    /** @param first names without a dot */
    public FreshNames(List<String> first) {
        this.first = List.copyOf(first);
    }

    /** One of those in use. */
    public String any(SplittableRandom random) {
        String chosen = first.get(random.nextInt(first.size()));
        return name(chosen, given.getOrDefault(chosen, 0));
    }

    /** All that were ever in use: something may be lost on each. */
    public List<String> all() {
        List<String> all = new ArrayList<>();
        for (String name : first) {
            for (int number = 0; number <= given.getOrDefault(name, 0); number++) {
                all.add(name(name, number));
            }
        }
        return all;
    }

    /** Wraps a call so that its key is retired if the outcome is unknown. */
    public WorkloadCall watched(WorkloadCall call) {
        return watched(call.key(), call);
    }

    /** The same call, which changes what has this name. */
    public WorkloadCall watched(String name, WorkloadCall call) {
        if (call.function().isRead()) {
            return call;
        }
        return new WorkloadCall(call.function(), call.key(), call.input(), access -> {
            try {
                return call.action().perform(access);
            } catch (RingKvException e) {
                if (e.code().effect() != Effect.NOT_APPLIED) {
                    giveUp(name);
                }
                throw e;
            } catch (ContradictionException e) {
                giveUp(name);
                throw e;
            }
        });
    }

    /** Only the one in use: several may have an unknown outcome at the same time. */
    private void giveUp(String name) {
        int dot = name.indexOf('.');
        String begin = dot < 0 ? name : name.substring(0, dot);
        given.compute(begin, (key, number) -> {
            int current = number == null ? 0 : number;
            return name(begin, current).equals(name) ? current + 1 : current;
        });
    }

    private static String name(String first, int number) {
        return number == 0 ? first : first + "." + number;
    }
}
