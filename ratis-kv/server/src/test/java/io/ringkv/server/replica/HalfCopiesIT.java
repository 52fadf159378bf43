package io.ringkv.server.replica;

import static io.ringkv.server.replica.Hosts.group;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.CopyHalf;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.store.engine.ShardEngines;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of the copies that a server makes before splits. */
class HalfCopiesIT {
    @AutoClose
    private final Hosts hosts;

    HalfCopiesIT(@TempDir Path root) {
        hosts = new Hosts(root);
    }

    @Test
    void aCopyThatIsDiscardedLateSparesAReplicaThatHasJoinedTheChild() {
        hosts.startAll(1);
        copy(1, 3);
        Changes child = new Changes(hosts, 3);
        child.awaitAt(
                1,
                "the replica",
                child.preparation(5, 1),
                report -> report.getLedgerState() == LedgerState.LEDGER_STATE_PREPARED);
        Hosts.await(
                "its store", () -> hosts.replica(1, 3) instanceof HostedReplica replica && replica.machine() != null);

        copy(2, 4);

        assertThat(storeOf(3)).isDirectory();
    }

    @Test
    void aCopyForAnotherSplitReplacesALeftoverOne() {
        hosts.startAll(1);
        copy(1, 3);

        copy(2, 4);

        assertThat(storeOf(3)).doesNotExist();
        assertThat(storeOf(4)).isNotEmptyDirectory();
        assertThat(hosts.report(1, 2).getCopyFailure()).isEmpty();
    }

    @Test
    void aCopyThatFailsWithAnErrorIsReportedAndDeleted() {
        ShardEngines real = hosts.engines;
        hosts.engines = (ShardEngines) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ShardEngines.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("stores")) {
                        throw new InternalError("a fault in a mapped file");
                    }
                    return method.invoke(real, arguments);
                });
        hosts.startAll(1);

        copy(1, 3);

        assertThat(hosts.report(1, 1).getCopyFailure()).contains("a fault in a mapped file");
        assertThat(storeOf(3)).doesNotExist();
    }

    /** Creates a shard, fences it, and has the server copy its lower half. */
    private void copy(int parent, int child) {
        hosts.create(parent, 1);
        hosts.put(parent, "key", "value");
        Changes changes = new Changes(hosts, parent);
        changes.awaitLeading("the fence", changes.fenceOf(2), report -> Changes.hasFence(report, 2));
        Instruction instruction = Hosts.instruction(child, 2)
                .setOperation(2)
                .setCopyHalf(CopyHalf.newBuilder()
                        .setParentGroupId(IdMessages.toBytes(group(parent)))
                        .setToken(Long.MAX_VALUE))
                .build();
        changes.awaitAt(1, "the copy", instruction, report -> report.getCopiedEpoch() == 2);
    }

    private Path storeOf(int shard) {
        return OpenedReplica.engineDirectory(
                hosts.data(1).resolve("store").resolve(group(shard).toString()));
    }
}
