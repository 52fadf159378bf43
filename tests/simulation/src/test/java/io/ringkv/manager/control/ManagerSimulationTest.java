package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Rotation;
import io.ringkv.common.Seeds;
import io.ringkv.manager.operation.OperationKind;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Seeded simulations of servers, shards and managers in virtual time. See {@link SimulatedCluster} for which parts are
 * real, {@link SimulatedFaults} for the faults, and {@link SimulationChecks} and {@link ShardModel} for the invariants
 * that are checked after every event. When the faults stop, every operation must end, every shard must have its
 * replicas and no server any others, and the cluster must be balanced and then stay unchanged.
 */
class ManagerSimulationTest {

    private static final double MILLIS_PER_HOUR = 3_600_000.0;

    /** Virtual time of all clusters of the default run together. Nearly all of it is idle time, which is skipped. */
    private static final int HOURS = 1_000;

    private static final int WORLDS = 20;
    private static final int SOAK_FACTOR = Rotation.rounds(100, 4);
    private static final int SABOTAGED_WORLDS = 60;
    private static final int SABOTAGED_HOURS = 25;

    @Test
    void keepsItsInvariantsWithNewSeeds() {
        for (long seed : Seeds.of(WORLDS)) {
            live(new SimulatedCluster(seed, Sabotage.NONE), seed, (double) HOURS / WORLDS);
        }
    }

    /** These seeds are known to reach every kind of operation and every outcome. */
    @Test
    void keepsItsInvariantsInTwentyClusters() {
        live(0, WORLDS);
    }

    @Test
    @Tag("soak")
    void keepsItsInvariantsInTwoThousandClusters() {
        live(1_000, SOAK_FACTOR * WORLDS);
    }

    private static void live(long firstSeed, int worlds) {
        Map<OperationKind, Integer> done = new ConcurrentSkipListMap<>();
        Map<String, Integer> ended = new ConcurrentSkipListMap<>();
        Map<Long, AssertionError> failures = new ConcurrentSkipListMap<>();
        LongAdder simulatedMillis = new LongAdder();
        LongAdder skippedMillis = new LongAdder();
        LongAdder events = new LongAdder();
        LongAdder faults = new LongAdder();
        LongAdder operatorActions = new LongAdder();
        LongStream.range(firstSeed, firstSeed + worlds).parallel().forEach(seed -> {
            SimulatedCluster cluster = new SimulatedCluster(seed, Sabotage.NONE);
            try {
                live(cluster, seed, (double) HOURS / WORLDS);
            } catch (AssertionError failure) {
                failures.put(seed, failure);
            }
            cluster.checks.done().forEach((kind, count) -> done.merge(kind, count, Integer::sum));
            cluster.checks.ended().forEach((status, count) -> ended.merge(status, count, Integer::sum));
            simulatedMillis.add(cluster.queue.now());
            skippedMillis.add(cluster.queue.skippedMillis());
            events.add(cluster.queue.happened());
            faults.add(cluster.faults.faults());
            operatorActions.add(cluster.faults.operatorActions());
        });
        assertThat(failures).as("the seeds %s", failures.keySet()).isEmpty();
        System.out.printf(
                Locale.ROOT,
                "%d clusters: %.1f hours simulated, %.0f idle hours skipped, %d events, %d faults, %d operator actions;"
                        + " operations by outcome %s, completed by kind %s%n",
                worlds,
                simulatedMillis.sum() / MILLIS_PER_HOUR,
                skippedMillis.sum() / MILLIS_PER_HOUR,
                events.sum(),
                faults.sum(),
                operatorActions.sum(),
                ended,
                done);
        assertThat((simulatedMillis.sum() + skippedMillis.sum()) / MILLIS_PER_HOUR)
                .isGreaterThanOrEqualTo(HOURS * (double) worlds / WORLDS);
        assertThat(ended.keySet()).containsExactly("CANCELLED", "DONE", "FAILED");
        assertThat(done.keySet()).containsExactly(OperationKind.values());
    }

    private static void live(SimulatedCluster cluster, long seed, double hours) {
        try {
            cluster.live(hours);
        } catch (RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e, e);
        }
    }

    /** What it is worth: a rule left out shows, though nothing in the simulation looks for just that. */
    @ParameterizedTest
    @MethodSource("sabotages")
    void seesWhatBecomesOfARuleLeftOut(Sabotage sabotage) {
        for (long seed = 0; seed < SABOTAGED_WORLDS; seed++) {
            SimulatedCluster cluster = new SimulatedCluster(seed, sabotage);
            try {
                cluster.live(SABOTAGED_HOURS);
            } catch (AssertionError seen) {
                return;
            }
        }
        throw new AssertionError(sabotage + " shows in none of " + SABOTAGED_WORLDS + " worlds");
    }

    static Stream<Sabotage> sabotages() {
        return Arrays.stream(Sabotage.values()).filter(Sabotage::isShownByChance);
    }

    @ParameterizedTest
    @ValueSource(longs = {0})
    void isTheSameAgainWithTheSameSeed(long seed) {
        assertThat(trace(seed)).isEqualTo(trace(seed));
    }

    private static String trace(long seed) {
        SimulatedCluster cluster = new SimulatedCluster(seed, Sabotage.NONE);
        live(cluster, seed, 10);
        return cluster.queue.happened() + " events, " + cluster.managers.state();
    }
}
