package io.ringkv.manager.control.health;

import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.DigestAt;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Describes voters of one shard whose states differ at the same log index. All apply the same log, so at least one is
 * wrong; a majority that agrees is assumed to be right.
 *
 * @param index where they differ
 * @param odd the voters outside the majority, with their digests; all compared voters if there is no majority
 * @param isDecided whether a majority of all voters agrees
 */
public record Divergence(long index, SortedMap<ServerId, DigestAt> odd, boolean isDecided) {

    /** A state digest reported by a voter. */
    public record Statement(ServerId voter, DigestAt digest) {
        boolean contradicts(Statement other) {
            return digest.getIndex() == other.digest.getIndex() && !digest.equals(other.digest);
        }
    }

    /**
     * Compares the voters' digests. Called for every shard on every heartbeat, so it allocates nothing in the normal
     * case that all agree.
     *
     * @param voters number of voters of the shard, also of those that said nothing
     * @param said at most two statements of each: of its last applied entry, and of the last mark it passed
     * @return the finding at the lowest index at which a majority agrees; without one, that at the lowest of all; null
     *     when nothing contradicts
     */
    public static @Nullable Divergence find(int voters, List<Statement> said) {
        SortedSet<Long> indexes = Collections.emptySortedSet();
        for (int i = 0; i < said.size(); i++) {
            for (int j = 0; j < i; j++) {
                Statement one = said.get(i);
                Statement other = said.get(j);
                long index = one.digest().getIndex();
                if (one.contradicts(other) && !agreeAfter(index, one.voter(), other.voter(), said)) {
                    indexes = indexes.isEmpty() ? new TreeSet<>() : indexes;
                    indexes.add(index);
                }
            }
        }
        Divergence undecided = null;
        for (long index : indexes) {
            Divergence found = at(index, voters, said);
            if (found != null && found.isDecided()) {
                return found;
            }
            undecided = undecided == null ? found : undecided;
        }
        return undecided;
    }

    private static @Nullable Divergence at(long index, int voters, List<Statement> said) {
        SortedMap<ServerId, DigestAt> states = new TreeMap<>();
        said.stream()
                .filter(statement -> statement.digest().getIndex() == index)
                .forEach(statement -> states.put(statement.voter(), statement.digest()));
        if (!differ(states)) {
            return null; // one voter contradicts itself: nonsense, not a finding
        }
        List<ServerId> majority = states.entrySet().stream()
                .filter(state -> 2 * Collections.frequency(states.values(), state.getValue()) > voters)
                .map(Map.Entry::getKey)
                .toList();
        SortedMap<ServerId, DigestAt> odd = new TreeMap<>(states);
        odd.keySet().removeIf(voter -> majority.contains(voter) || isRepaired(voter, index, majority, said));
        return odd.isEmpty() ? null : new Divergence(index, odd, !majority.isEmpty());
    }

    private static boolean differ(SortedMap<ServerId, DigestAt> states) {
        return states.values().stream().distinct().count() > 1;
    }

    /**
     * Whether a voter that was wrong at an index has since matched a correct one, in which case it must not be
     * discarded.
     */
    private static boolean isRepaired(ServerId voter, long index, List<ServerId> right, List<Statement> said) {
        return right.stream().anyMatch(other -> agreeAfter(index, voter, other, said));
    }

    private static boolean agreeAfter(long index, ServerId one, ServerId other, List<Statement> said) {
        return said.stream()
                .filter(later -> later.voter().equals(one) && later.digest().getIndex() > index)
                .anyMatch(later -> said.contains(new Statement(other, later.digest())));
    }

    /**
     * What remains of this divergence when no current digests contradict each other. Voters that apply at different
     * speeds soon report no common index although they still differ, so an undecided divergence ends only when they
     * agree at an index or are gone.
     *
     * @param present voters of the shard that still have their replicas
     * @return null when it is over
     */
    public @Nullable Divergence remaining(Set<ServerId> present, List<Statement> said) {
        SortedMap<ServerId, DigestAt> left = new TreeMap<>(odd);
        left.keySet().retainAll(present);
        boolean agree = said.stream()
                .map(Statement::digest)
                .filter(digest -> digest.getIndex() >= index)
                .anyMatch(digest ->
                        left.keySet().stream().allMatch(voter -> said.contains(new Statement(voter, digest))));
        return isDecided || agree || !differ(left) ? null : new Divergence(index, left, false);
    }
}
