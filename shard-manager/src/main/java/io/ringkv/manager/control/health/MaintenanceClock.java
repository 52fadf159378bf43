package io.ringkv.manager.control.health;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Maintenance;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.server.CountMaintenance;
import io.ringkv.manager.state.command.server.EndMaintenance;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long servers have been in maintenance. The count is soft state of one leader term, because managers
 * share no clock. The remaining time is logged periodically so that the next leader continues from there: a failover
 * extends a maintenance by at most the unlogged part, which is a minute or a twentieth of the remaining time, whichever
 * is more. Confined to the control thread.
 */
public final class MaintenanceClock {

    /** Less than this is not worth an entry in the log. */
    private static final long LOGGED_MILLIS_LEAST = 60_000;

    private static final long LOGGED_SHARE = 20;

    private final Map<ServerId, Begun> begun = new TreeMap<>();

    /** The maintenance commands that are due now, by server. */
    Map<ServerId, ClusterCommand> due(Collection<RegisteredServer> servers, long nowMillis) {
        Map<ServerId, ClusterCommand> due = new TreeMap<>();
        for (RegisteredServer server : servers) {
            Maintenance maintenance = server.maintenance();
            ServerId id = server.record().id();
            if (maintenance == null) {
                begun.remove(id);
                continue;
            }
            if (!isOf(begun.get(id), maintenance)) {
                begun.put(id, new Begun(maintenance, nowMillis));
            }
            long left = leftMillis(server, nowMillis);
            if (left == 0) {
                due.put(id, new EndMaintenance(id, maintenance.number()));
            } else if (maintenance.millis() - left
                    >= Math.max(LOGGED_MILLIS_LEAST, maintenance.millis() / LOGGED_SHARE)) {
                due.put(id, new CountMaintenance(id, maintenance.number(), left));
            }
        }
        return due;
    }

    /** The remaining time of a server's maintenance; 0 if it is not in maintenance. */
    public long leftMillis(RegisteredServer server, long nowMillis) {
        Maintenance maintenance = server.maintenance();
        if (maintenance == null) {
            return 0;
        }
        Begun known = begun.get(server.record().id());
        long spent = known == null || !isOf(known, maintenance) ? 0 : nowMillis - known.sinceMillis();
        return Math.max(0, maintenance.millis() - spent);
    }

    private static boolean isOf(@Nullable Begun known, Maintenance maintenance) {
        return known != null && known.maintenance().equals(maintenance);
    }

    /** When this leader first saw a maintenance with this much time left. */
    private record Begun(Maintenance maintenance, long sinceMillis) {}
}
