package io.ringkv.lab.nemesis;

import io.ringkv.rpc.Instruction;
import java.util.Locale;

/** How the manager's instructions reach a server; these are the modes of {@code scripts/cluster deliver}. */
public enum Delivery {
    /** As they are given. */
    PROMPT,
    /** Additions of voters and deletions of replicas do not arrive. */
    HELD,
    /** Earlier instructions arrive, again and again, but still no deletion: a late addition finds its replica. */
    LATE,
    /** All earlier instructions arrive, again and again, beside the present ones. */
    REPEATED;

    /** Whether this instruction does not arrive now. */
    public boolean holds(Instruction instruction) {
        return switch (this) {
            case PROMPT, REPEATED -> false;
            case HELD -> instruction.hasAddVoter() || instruction.hasClean();
            case LATE -> instruction.hasClean();
        };
    }

    /** Whether earlier instructions arrive. */
    public boolean repeats() {
        return this == LATE || this == REPEATED;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
