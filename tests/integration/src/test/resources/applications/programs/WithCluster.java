import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;

/** Runs the application against a cluster of the test kit. */
public final class WithCluster {
    public static void main(String[] arguments) throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1).withManagers(1))) {
            Application.main(new String[] {cluster.endpoints(), arguments[1]});
        }
    }
}
