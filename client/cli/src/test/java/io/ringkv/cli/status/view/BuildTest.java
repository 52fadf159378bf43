package io.ringkv.cli.status.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerState;
import org.junit.jupiter.api.Test;

final class BuildTest {
    @Test
    void groupsProcessesByVersionAndCommit() {
        ClusterStatus.Builder status = ClusterStatus.newBuilder();
        status.addManagersBuilder()
                .setVersion("0.2.0+1a2b3c4")
                .getManagerBuilder()
                .setLabel("m1");
        status.addManagersBuilder().getManagerBuilder().setLabel("m2");
        int id = 0;
        for (String version : new String[] {"0.2.0+1a2b3c4", "0.2.0+5d6e7f8", "0.1.0"}) {
            id++;
            status.addServersBuilder()
                    .setVersion(version)
                    .getServerBuilder()
                    .setServerId(id)
                    .setLabel("s" + id)
                    .setState(ServerState.SERVER_STATE_ACTIVE);
        }

        assertThat(Build.summary(new ClusterView(status.build())))
                .containsExactly(
                        "0.1.0 (commit unknown) on s3",
                        "0.2.0 (commit 1a2b3c4) on m1, s1",
                        "0.2.0 (commit 5d6e7f8) on s2",
                        "not reported on m2");
    }
}
