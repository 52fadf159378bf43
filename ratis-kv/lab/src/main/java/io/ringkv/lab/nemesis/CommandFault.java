package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.util.List;

/** A fault that one {@code scripts/cluster} command injects and another undoes. Immutable. */
final class CommandFault implements FaultAction {
    private final ProcessCluster cluster;
    private final List<String> words;
    private final List<String> inflicting;
    private final List<String> reverting;

    /**
     * @param words the variant and the affected members
     * @param inflicting the command that injects it
     * @param reverting the command that undoes it
     */
    CommandFault(ProcessCluster cluster, List<String> words, List<String> inflicting, List<String> reverting) {
        this.cluster = cluster;
        this.words = List.copyOf(words);
        this.inflicting = List.copyOf(inflicting);
        this.reverting = List.copyOf(reverting);
    }

    @Override
    public List<String> words() {
        return words;
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        cluster.command(inflicting);
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        cluster.command(reverting);
    }
}
