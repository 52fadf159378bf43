package io.ringkv.manager.main;

import io.ringkv.common.shardmap.ManagerRecord;
import java.util.List;

/**
 * Keeps a separate manager that has returned empty from being ready until the group has as many members as before.
 * Thread-safe.
 */
final class Succession {
    private int membersBefore;

    /**
     * What is missing, as a sentence; empty if nothing is.
     *
     * @param members those of the latest shard map
     */
    synchronized String waitsFor(ManagerRecord self, List<ManagerRecord> members) {
        boolean hasPredecessor = members.stream()
                .anyMatch(member -> member.clientAddress().equals(self.clientAddress())
                        && !member.id().equals(self.id()));
        if (hasPredecessor) {
            membersBefore = members.size();
        } else if (members.size() >= membersBefore) {
            membersBefore = 0;
        }
        return membersBefore == 0 ? "" : "It waits for the replacement of the lost manager that had its address";
    }
}
