package io.ringkv.lab.run;

import io.ringkv.testing.lab.check.FaultWindows;
import io.ringkv.testing.lab.check.ServiceChecker;
import io.ringkv.testing.lab.history.FaultEvent;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Finds the times at which a shard may have had no healthy and connected majority. Pure. */
final class Outages {
    /** These name several servers, but leave two of any three working and connected. */
    private static final Set<String> KEEP_A_MAJORITY = Set.of("restart", "cut-link", "clock");

    private static final Pattern SERVER = Pattern.compile("[sn]\\d+");

    private Outages() {}

    /** An outage lasts while a fault hits several servers at once, and for the time that they get to recover. */
    static FaultWindows of(List<FaultEvent> faults) {
        return new FaultWindows(
                faults.stream().filter(Outages::hitsSeveralServers).toList(),
                TimeUnit.MILLISECONDS.toNanos(ServiceChecker.ADAPT_MILLIS));
    }

    /** A partition names one server, unless it isolates several. Otherwise each shard has its majority on one side. */
    private static boolean hitsSeveralServers(FaultEvent fault) {
        long servers = fault.value().items().stream()
                .map(word -> String.valueOf(word.text()))
                .filter(SERVER.asMatchPredicate())
                .distinct()
                .count();
        return servers > 1 && !KEEP_A_MAJORITY.contains(fault.function().replace(FaultEvent.UNDONE, ""));
    }
}
