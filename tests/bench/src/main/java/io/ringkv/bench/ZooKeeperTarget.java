package io.ringkv.bench;

import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.common.X509Exception;

/**
 * ZooKeeper, through the asynchronous API of one session with the leader. Each key is a child of the root. A read is
 * preceded by {@code sync}; the two are pipelined, since a session executes its requests in order.
 */
final class ZooKeeperTarget implements Target {
    private static final int SESSION_TIMEOUT_MILLIS = 30_000;
    private static final int ANY_VERSION = -1;

    private final ZooKeeper session;

    private ZooKeeperTarget(ZooKeeper session) {
        this.session = session;
    }

    static Target connect(List<InetSocketAddress> servers) throws IOException, X509Exception {
        for (InetSocketAddress server : servers) {
            String host = server.getHostString();
            if (FourLetterWordMain.send4LetterWord(host, server.getPort(), "srvr")
                    .contains("Mode: leader")) {
                return new ZooKeeperTarget(
                        new ZooKeeper(host + ":" + server.getPort(), SESSION_TIMEOUT_MILLIS, event -> {}));
            }
        }
        throw new IOException("ZooKeeper has no leader");
    }

    @Override
    public CompletableFuture<?> put(Bytes key, Bytes value) {
        CompletableFuture<Code> reply = new CompletableFuture<>();
        session.setData(path(key), value.toByteArray(), ANY_VERSION, (rc, path, context, stat) -> end(reply, rc), null);
        return reply.thenCompose(
                code -> code == Code.NONODE ? create(key, value) : CompletableFuture.completedFuture(code));
    }

    /** Needed only until all keys are loaded. If another caller creates the key first, its value stays. */
    private CompletableFuture<Code> create(Bytes key, Bytes value) {
        CompletableFuture<Code> reply = new CompletableFuture<>();
        session.create(
                path(key),
                value.toByteArray(),
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.PERSISTENT,
                (rc, path, context, name) -> end(reply, rc),
                null);
        return reply;
    }

    @Override
    public CompletableFuture<?> get(Bytes key) {
        String node = path(key);
        CompletableFuture<Code> synced = new CompletableFuture<>();
        CompletableFuture<Code> read = new CompletableFuture<>();
        session.sync(node, (rc, path, context) -> end(synced, rc), null);
        session.getData(node, false, (rc, path, context, data, stat) -> end(read, rc), null);
        return synced.thenAcceptBoth(read, (unused, code) -> Target.checkFound(key, code == Code.OK));
    }

    private static String path(Bytes key) {
        return "/" + key.toUtf8().replace('/', '-');
    }

    private static void end(CompletableFuture<Code> reply, int rc) {
        Code code = Code.get(rc);
        if (code == Code.OK || code == Code.NONODE || code == Code.NODEEXISTS) {
            reply.complete(code);
        } else {
            reply.completeExceptionally(PeerCalls.failure(KeeperException.create(code)));
        }
    }
}
