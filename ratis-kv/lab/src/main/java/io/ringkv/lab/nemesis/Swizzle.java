package io.ringkv.lab.nemesis;

import io.ringkv.lab.schedule.Link;
import io.ringkv.lab.schedule.Partition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Isolates members one after the other until a majority of the servers is cut off, then reconnects them one by one in a
 * different order. This is FoundationDB's swizzle-clogging: each change in connectivity hits the cluster while it is
 * still handling the previous one.
 */
final class Swizzle implements FaultAction {
    private final ProcessCluster cluster;
    private final Members members;
    private final List<String> leaving;
    private final List<String> returning;

    /** @param seed decides who follows the first one, and who returns when */
    Swizzle(ProcessCluster cluster, Members members, String first, long seed) {
        this.cluster = cluster;
        this.members = members;
        Random random = new Random(seed);
        List<String> others = new ArrayList<>(members.servers());
        others.remove(first);
        Collections.shuffle(others, random);
        this.leaving = new ArrayList<>(List.of(first));
        leaving.addAll(others.subList(0, members.servers().size() / 2));
        this.returning = new ArrayList<>(leaving);
        Collections.shuffle(returning, random);
    }

    @Override
    public List<String> words() {
        List<String> words = new ArrayList<>(List.of(Partition.SWIZZLE.toString()));
        words.addAll(leaving);
        return words;
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        for (String member : leaving) {
            cluster.command(change("cut", member));
        }
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        for (String member : returning) {
            // Fails for one that was not cut off yet, or has come back already.
            cluster.tryCommand(change("heal", member));
        }
        cluster.command(List.of("heal"));
    }

    private List<String> change(String verb, String member) {
        List<String> words = new ArrayList<>(List.of(verb));
        Partition.SWIZZLE.links(members.servers(), members.managers(), member, 0).stream()
                .map(Link::toString)
                .forEach(words::add);
        return words;
    }
}
