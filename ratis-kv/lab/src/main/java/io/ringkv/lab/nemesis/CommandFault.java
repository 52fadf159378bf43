package io.ringkv.lab.nemesis;

import java.io.IOException;
import java.util.List;

/**
 * A fault that one {@code scripts/cluster} command injects and another undoes. Immutable.
 *
 * @param words the variant and the affected members
 * @param inflicting the command that injects it
 * @param reverting the command that undoes it
 */
record CommandFault(ProcessCluster cluster, List<String> words, List<String> inflicting, List<String> reverting)
        implements FaultAction {
    CommandFault {
        words = List.copyOf(words);
        inflicting = List.copyOf(inflicting);
        reverting = List.copyOf(reverting);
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
