package io.ringkv.auth.rules;

import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeTicket;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.List;

/**
 * The rules for {@link ChangeTicket}s. The managers replay these decisions from their log. Pure.
 *
 * <p>Invariant: a change with a ticket applies only if nobody else has changed the keyspace's users, or its ticket,
 * since that ticket was set.
 */
final class ChangeTickets {
    private ChangeTickets() {}

    static boolean allow(AccessRules before, AccessChange change) {
        return change.getTicket() == 0 || change.getTicket() == KeyspaceRules.ticketOf(before, change.getName());
    }

    /** The tickets that the keyspaces which a change touches have after it. */
    static List<ChangeTicket> after(AccessChange change) {
        // A holder that ends the protection goes on to install the users.
        long id = change.hasSetProtected() ? change.getTicket() : change.getSetTicket();
        return id == 0
                ? List.of()
                : List.of(ChangeTicket.newBuilder()
                        .setKeyspace(change.getName())
                        .setId(id)
                        .build());
    }
}
