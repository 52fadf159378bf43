package io.ringkv.lab.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.backup.FakeShards;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.Workload.Operator;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.testing.lab.history.Function;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What the workloads do, and what they must not. */
final class WorkloadKindTest {
    private static final int CALLERS = 8;

    private static Set<Function> functions(WorkloadKind kind) {
        ShardMap map = ShardMap.empty(new ClusterId(new UUID(1, 2)));
        Workload workload = kind.create(new KeySpace("run"), map, 10, CALLERS);
        Set<Function> functions = EnumSet.noneOf(Function.class);
        for (int caller = 0; caller < CALLERS; caller++) {
            Operator operator = workload.operator(caller, new SplittableRandom(caller));
            for (int i = 0; i < 1_000; i++) {
                functions.add(operator.next().function());
            }
        }
        return functions;
    }

    /** A session read may rightly miss a command-line write, and would then be reported as stale. */
    @Test
    void theCommandsWorkloadHasNoSessionReads() {
        assertThat(functions(WorkloadKind.REGISTER)).contains(Function.SESSION_READ);
        assertThat(functions(WorkloadKind.COMMANDS)).contains(Function.READ).doesNotContain(Function.SESSION_READ);
    }

    /** On a shared register a command-line cas would never succeed, because others change it much faster. */
    @Test
    void eachCommandLineCallerHasAPrivateRegister() {
        List<String> keys = List.of("r0", "r1");
        Workload workload = new CommandWorkload(new KeySpace("run"), keys, CALLERS);
        Map<String, Set<Integer>> callers = new TreeMap<>();
        for (int caller = 0; caller < CALLERS; caller++) {
            Operator operator = workload.operator(caller, new SplittableRandom(caller));
            for (int i = 0; i < 1_000; i++) {
                WorkloadCall call = operator.next();
                if (call.function() == Function.CAS) {
                    callers.computeIfAbsent(call.key(), key -> new TreeSet<>()).add(caller);
                }
            }
        }

        callers.keySet().removeAll(keys);
        assertThat(callers.values()).containsExactly(Set.of(0), Set.of(4));
        assertThat(workload.lastCalls()).extracting(WorkloadCall::key).containsAll(callers.keySet());
    }

    @Test
    void workloadsThatScanInTransactionsRefuseMoreShardsThanOneMayInvolve() {
        KeySpace space = new KeySpace("run");
        ShardMap most = FakeShards.mapOf(64);
        ShardMap tooMany = FakeShards.mapOf(65);

        for (WorkloadKind kind : List.of(WorkloadKind.RANGES, WorkloadKind.QUEUES)) {
            assertThat(kind.create(space, most, 10, CALLERS)).isNotNull();
            assertThatThrownBy(() -> kind.create(space, tooMany, 10, CALLERS))
                    .isInstanceOf(RingKvException.class)
                    .hasMessageContainingAll(kind.toString(), "65 shards", "the limit is 64");
        }
        assertThat(WorkloadKind.MIXED.create(space, tooMany, 10, CALLERS)).isNotNull();
    }

    @Test
    void mixedDoesAllThatCounterDoes() {
        assertThat(functions(WorkloadKind.MIXED)).containsAll(functions(WorkloadKind.COUNTER));
        assertThat(WorkloadKind.MIXED.cutsConnections()).isEqualTo(WorkloadKind.COUNTER.cutsConnections());
    }
}
