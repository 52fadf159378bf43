import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs the application in a JUnit test, against the cluster of the test kit's extension. */
@RingKvTest(servers = 1, managers = 1, shards = 1)
public final class WithJUnit {
    @Test
    void runsTheApplication(EmbeddedCluster cluster) throws Exception {
        Application.main(new String[] {cluster.endpoints(), "{junit}"});
    }

    public static void main(String[] arguments) {
        SummaryGeneratingListener results = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(WithJUnit.class))
                                .build(),
                        results);
        for (var failure : results.getSummary().getFailures()) {
            throw new AssertionError(failure.getException());
        }
    }
}
