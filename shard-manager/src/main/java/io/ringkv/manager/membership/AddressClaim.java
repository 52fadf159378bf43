package io.ringkv.manager.membership;

import static io.ringkv.process.address.ManagerAddressBook.isSamePlace;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.state.Generations;
import io.ringkv.process.address.FormerAddress;
import io.ringkv.process.address.ManagerDiscovery.Answer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the answers of one discovery round whether a manager may keep its addresses and its membership. Pure.
 */
final class AddressClaim {
    private AddressClaim() {}

    /**
     * An answer that shows that a recovery has replaced a member's group; null if there is none.
     *
     * @param preparedBy number of the change that added the member; unlike its state, it is known without a leader
     */
    static @Nullable Answer ofLaterGroup(long preparedBy, List<Answer> answers) {
        return answers.stream()
                .filter(answer -> Generations.of(answer.ringEpoch()) > Generations.of(preparedBy))
                .findFirst()
                .orElse(null);
    }

    /** Whether another manager reaches this one at its addresses, and so has found its former ones vacant. */
    static boolean isConfirmed(ManagerRecord manager, List<Answer> answers) {
        return answers.stream()
                .filter(answer ->
                        answer.manager() != null && !answer.manager().id().equals(manager.id()))
                .flatMap(answer -> answer.known().stream())
                .anyMatch(known -> isSamePlace(known, manager));
    }

    /**
     * Returns why this manager must stop, or null. Of two processes with one id, the one stops that has just moved or
     * that the other managers do not use.
     *
     * @param isAccepted it has not moved, or its new addresses were confirmed
     */
    static @Nullable RingKvException refusal(ManagerRecord self, boolean isAccepted, List<Answer> answers) {
        for (Answer answer : answers) {
            ManagerRecord there = answer.manager();
            boolean isTwin = there != null && there.id().equals(self.id()) && !isSamePlace(there, self);
            if (there != null && isTwin && (!isAccepted || isConfirmed(there, answers))) {
                return FormerAddress.stillInUse("Manager " + self.label(), there.clientAddress());
            }
        }
        return null;
    }
}
