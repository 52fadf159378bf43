package io.ringkv.testing.cluster;

import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.node.NodeProcess;
import io.ringkv.server.main.ServerProcess;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A running server, manager or node of an embedded cluster.
 *
 * @param manager supplies null if the member has none; a node replaces its manager while it runs
 * @param stop shuts the member down gracefully
 * @param kill stops it as if its process had been killed
 * @param close stops it without transferring leaderships
 */
record Member(
        @Nullable ServerProcess server,
        Supplier<@Nullable ManagerProcess> manager,
        Runnable stop,
        Runnable kill,
        Runnable close) {
    static Member of(ServerProcess server) {
        return new Member(server, () -> null, server::close, server::closeAbruptly, server::closeQuickly);
    }

    static Member of(ManagerProcess manager) {
        return new Member(null, () -> manager, manager::close, manager::closeNow, manager::closeNow);
    }

    static Member of(NodeProcess node) {
        return new Member(node.server(), node::manager, node::close, node::closeAbruptly, node::closeQuickly);
    }
}
