package io.ringkv.manager.membership.roster;

/** Computes how many more members a group can lose, and how a change affects that. Pure. */
public final class Tolerance {

    private Tolerance() {}

    /** Members that must agree. */
    public static int majority(int members) {
        return members / 2 + 1;
    }

    /** How many of those that live may still be lost before no majority is left; negative if none is left now. */
    public static int lossesSurvived(int members, int alive) {
        return alive - majority(members);
    }

    /**
     * Whether removing the failed members without replacing them lets the group survive more failures. That is so only
     * if two are removed, or one of an even number: going from three to two gains nothing, and a failed member that
     * came back would no longer be of use.
     */
    public static boolean isShrinkingAGain(int members, int alive) {
        return alive >= majority(members) && lossesSurvived(alive, alive) > lossesSurvived(members, alive);
    }
}
