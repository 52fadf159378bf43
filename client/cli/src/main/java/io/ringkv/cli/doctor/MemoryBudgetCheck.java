package io.ringkv.cli.doctor;

import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.rpc.MemoryUse;
import io.ringkv.rpc.ServerStatus;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** The {@code doctor} check of the servers' memory budgets. Pure. */
final class MemoryBudgetCheck {

    private static final String CHECK = "memory budget";

    /** Log caches exceed their limit briefly under load, because they are evicted periodically. */
    private static final int LOG_CACHE_WARNING_FACTOR = 2;

    private MemoryBudgetCheck() {}

    /** Returns nothing if no server reports a budget. */
    static List<DoctorFinding> of(ClusterView view) {
        List<ServerStatus> servers = view.servers().stream()
                .filter(server -> server.getVitals().hasMemory())
                .sorted(Comparator.comparingInt(server -> room(memory(server))))
                .toList();
        return servers.isEmpty() ? List.of() : List.of(check(servers, DoctorFinding.howToGrow(view)));
    }

    private static DoctorFinding check(List<ServerStatus> fullestFirst, String howToGrow) {
        MemoryUse fullest = memory(fullestFirst.get(0));
        if (room(fullest) <= 0) {
            return DoctorFinding.warning(
                    CHECK,
                    named(fullestFirst, memory -> room(memory) <= 0),
                    "These servers refuse new replicas, so repairs and moves that need them wait."
                            + (room(fullest) < 0 ? " A server with more replicas than fit may run out of memory." : ""),
                    help(fullest) + ", or " + howToGrow + ".");
        }
        String overflowing = named(
                fullestFirst,
                memory -> memory.getLogCacheBytes() > LOG_CACHE_WARNING_FACTOR * memory.getLogCacheMaxBytes());
        if (!overflowing.isEmpty()) {
            return DoctorFinding.warning(
                    CHECK,
                    overflowing,
                    "The log caches are far above their limit, because entries are not yet applied or replicated. The server may run out of memory.",
                    "If this persists, reduce the write load, increase RINGKV_HEAP, or " + howToGrow + ".");
        }
        return DoctorFinding.ok(CHECK, "fullest: " + describe(fullestFirst.get(0)));
    }

    private static String help(MemoryUse memory) {
        return memory.getLimitedByDirectMemory()
                ? "Increase -XX:MaxDirectMemorySize in RINGKV_JAVA_OPTS"
                : "Increase RINGKV_HEAP, and memory.budget if it is set";
    }

    private static String named(List<ServerStatus> servers, Predicate<MemoryUse> isWrong) {
        return DoctorFinding.named(servers.stream()
                .filter(server -> isWrong.test(memory(server)))
                .map(MemoryBudgetCheck::describe)
                .toList());
    }

    private static String describe(ServerStatus server) {
        MemoryUse memory = memory(server);
        return server.getServer().getLabel() + " has " + memory.getReplicas() + " of " + memory.getReplicasMax()
                + " replicas ("
                + Math.max(0, room(memory)) + " more fit; budget " + Sizes.bytes(memory.getBudgetBytes())
                + "; log caches " + Sizes.bytes(memory.getLogCacheBytes()) + " of "
                + Sizes.bytes(memory.getLogCacheMaxBytes())
                + "; write buffers " + Sizes.bytes(memory.getWriteBufferBytes()) + " of "
                + Sizes.bytes(memory.getWriteBufferMaxBytes())
                + "; " + Sizes.bytes(memory.getReplicaDirectBytes()) + " outside the heap)";
    }

    private static MemoryUse memory(ServerStatus server) {
        return server.getVitals().getMemory();
    }

    private static int room(MemoryUse memory) {
        return memory.getReplicasMax() - memory.getReplicas();
    }
}
