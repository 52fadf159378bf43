package io.ringkv.lab.schedule;

import io.ringkv.testing.lab.check.ServiceChecker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Generates fault schedules. There is one fault at a time, with time to recover after each and at the end. All variants
 * of a kind are used before any is repeated. The same seed gives the same schedule. Pure.
 */
public final class FaultSchedule {
    private static final long FIRST_MILLIS = 2_000;
    private static final long QUIET_AT_END_MILLIS = 3_000;
    private static final long QUIET_MIN_MILLIS = 1_500;
    private static final long QUIET_SPREAD_MILLIS = 4_000;
    private static final long LONG_RUN_MILLIS = 300_000;
    private static final int LONG_PAUSE_ONE_IN = 8;

    private FaultSchedule() {}

    /**
     * Generates a schedule for some targets only.
     *
     * @param named the kinds of fault; those that support none of the targets are skipped
     * @param targets the roles that may be targeted
     * @param timeMillis length of the load
     * @param faultMillis how long each fault lasts; 0 means random, depending on its kind
     */
    @SuppressWarnings("MixedMutabilityReturnType")
    public static List<Fault> plan(
            List<FaultKind> named, Set<Target> targets, long seed, long timeMillis, long faultMillis) {
        List<FaultKind> kinds = named.stream()
                .filter(kind -> !Collections.disjoint(kind.targets(), targets))
                .toList();
        List<Fault> faults = new ArrayList<>();
        if (kinds.isEmpty()) {
            return faults;
        }
        SplittableRandom random = new SplittableRandom(seed);
        Map<FaultKind, ShuffledCycle<Target>> targetsOf = new EnumMap<>(FaultKind.class);
        Map<FaultKind, ShuffledCycle<String>> variantsOf = new EnumMap<>(FaultKind.class);
        long at = FIRST_MILLIS + random.nextLong(QUIET_MIN_MILLIS);
        int turn = random.nextInt(kinds.size());
        while (true) {
            // In turn, so that each kind gets its share in a short run too.
            FaultKind kind = kinds.get(turn++ % kinds.size());
            Target target = targetsOf
                    .computeIfAbsent(kind, key -> new ShuffledCycle<>(weighted(key, targets)))
                    .draw(random);
            long end = at + (faultMillis > 0 ? faultMillis : length(kind, target, timeMillis, random));
            if (end > timeMillis - QUIET_AT_END_MILLIS) {
                return List.copyOf(faults);
            }
            String variant = variantsOf
                    .computeIfAbsent(
                            kind, key -> new ShuffledCycle<>(key.variants().isEmpty() ? List.of("") : key.variants()))
                    .draw(random);
            faults.add(new Fault(kind, variant, target, random.nextInt(1_000), at, end));
            at = end + QUIET_MIN_MILLIS + random.nextLong(QUIET_SPREAD_MILLIS);
        }
    }

    /** Each as often as its weight says. */
    private static List<Target> weighted(FaultKind kind, Set<Target> targets) {
        return kind.targets().stream()
                .filter(targets::contains)
                .flatMap(target -> Collections.nCopies(target.weight(), target).stream())
                .toList();
    }

    /** The planned duration. A fault that takes longer, such as a rolling restart, delays all later ones. */
    private static long length(FaultKind kind, Target target, long timeMillis, SplittableRandom random) {
        return switch (kind) {
            case PAUSE -> 1_000 + random.nextLong(pauseSpread(timeMillis, random));
            case KILL, STOP, POWER, DISK_ERROR -> target == Target.ALL_SERVERS ? 500 : 1_000 + random.nextLong(5_000);
            case PARTITION, SLOW, LOSSY, SLOW_DISK, CLOCK -> 1_000 + random.nextLong(11_000);
            case MOVE, STARVE, DISK_FULL -> 3_000 + random.nextLong(7_000);
            case CHURN -> 11_000 + random.nextLong(7_000);
            case CUT_LINK, FAR_NODE, DEGRADED_DISK -> ServiceChecker.ADAPT_MILLIS + 8_000;
            case RESTART, LATE -> 5_000;
            case WIPE, CORRUPT, BAD_BLOCKS, SPLIT -> 1_000;
        };
    }

    /** In long runs some pauses last so long that the member is replaced and resumes with outdated state. */
    private static long pauseSpread(long timeMillis, SplittableRandom random) {
        boolean mayBeLong = timeMillis >= LONG_RUN_MILLIS && random.nextInt(LONG_PAUSE_ONE_IN) == 0;
        return mayBeLong ? 59_000 : 11_000;
    }
}
