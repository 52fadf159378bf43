package io.ringkv.jvm;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.ringkv.memory.MemoryBudget;
import java.lang.management.ManagementFactory;

/** Turns the memory limits of this JVM into budgets. */
public final class JvmMemory {
    private JvmMemory() {}

    /** The budget of the whole heap, for limits that all members in this process share. It allows no replicas. */
    public static MemoryBudget ofProcess() {
        return new MemoryBudget(Runtime.getRuntime().maxMemory(), 1);
    }

    /**
     * The budget of one server.
     *
     * @param configuredBytes the setting {@code memory.budget}; 0 for the whole heap
     */
    public static MemoryBudget ofServer(long configuredBytes) {
        return MemoryBudget.of(configuredBytes, Runtime.getRuntime().maxMemory(), maxDirectBytes());
    }

    /** The JVM's limit of direct memory. It equals the maximum heap unless it is set. */
    private static long maxDirectBytes() {
        long configured;
        try {
            HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            configured = vm == null
                    ? 0
                    : Long.parseLong(vm.getVMOption("MaxDirectMemorySize").getValue());
        } catch (IllegalArgumentException notHotSpot) {
            configured = 0;
        }
        return configured > 0 ? configured : Runtime.getRuntime().maxMemory();
    }
}
