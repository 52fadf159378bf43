package io.ringkv.app.hook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CheckCommandTest {
    private static final String SET = """
            {'metadata': {'annotations': {'ringkv.io/restoring': 'true'}},
             'spec': {'serviceName': 'kv-nodes', 'replicas': 3, 'volumeClaimTemplates': [{'metadata': {'name': 'data'}}],
              'template': {'spec': {'volumes': [{'name': 'tmp'}, {'name': 'tls', 'secret': {'secretName': 'kv-member'}}]}}}}""";
    private static final String SAME = "--replicas=3 --volumes=data ";
    private static final String CLAIM = "persistentvolumeclaims/kv-backup";
    private static final String FITS = "This revision fits the cluster.";

    private final FakeKubernetes kubernetes = new FakeKubernetes();

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'replicas': 3 | 'replicas': 3 | --tls-secret=kv-member --restores
            'replicas': 3 | 'replicas': 2 | --tls-secret=kv-member
            'tls'         | 'other'       | --tls-secret=
            'tls'         | 'other'       | --former-name=old
            """)
    void acceptsARevisionThatFits(String part, String replacement, String options) throws Exception {
        kubernetes.store("statefulsets/kv", SET.replace(part, replacement));

        assertThat(check(options)).isEqualTo(FITS);
        assertThat(kubernetes.changes).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'replicas': 3 | 'replicas': 5 | --restores             | 5 nodes run, but this revision provides for 3
            'replicas': 3 | 'other': 3    | --restores             | has no valid spec.replicas
            'tls'         | 'other'       | --tls-secret=kv-member | would change tls.enabled
            'tls'         | 'tls'         | --tls-secret=          | would change tls.enabled
            'tls'         | 'tls'         | --tls-secret=kv-key    | or tls.keySecret
            'data'        | 'restored'    | --restores             | Set storage.name=restored
            restoring     | other         | --restores             | a restore that has ended
            """)
    void refusesARevisionThatWouldBreakTheClusterAndAppliesNoClaim(
            String part, String replacement, String options, String reason) {
        kubernetes.store("statefulsets/kv", SET.replace(part, replacement));

        assertThatThrownBy(() -> check(options + " --claim={}")).hasMessageContaining(reason);
        assertThat(kubernetes.changes).isEmpty();
    }

    @Test
    void refusesNewNamesForRunningNodesButNotForTheStatefulSetOfAParentChart() throws Exception {
        kubernetes.store("statefulsets/shop", SET.replace("kv-nodes", "shop"));
        assertThat(check("--former-name=shop")).isEqualTo(FITS);

        kubernetes.store("statefulsets/shop", SET.replace("kv-nodes", "shop-nodes"));
        assertThatThrownBy(() -> check("--former-name=shop")).hasMessageContaining("Set fullnameOverride=shop");
    }

    @Test
    void failsIfItMayNotReadTheStatefulSet() {
        kubernetes.failures.put("GET statefulsets/kv", 403);

        assertThatThrownBy(() -> check("")).hasMessage("Cannot read the StatefulSet kv: HTTP 403, it is refused");
    }

    @Test
    void createsAMissingClaimAndMergesIntoOneThatExists() throws Exception {
        check("--keep={} --claim={}");
        check("--keep={} --claim={}");

        assertThat(kubernetes.changes)
                .containsExactly(
                        "apply " + CLAIM + " {}",
                        "merge " + CLAIM + " {\"metadata\": {\"annotations\": {}}}",
                        "merge " + CLAIM + " {}");
    }

    @ParameterizedTest
    @CsvSource({"--keep={}, Cannot protect the volume kv-backup", "--claim={}, Cannot apply backup.storage"})
    void failsIfKubernetesRefusesToChangeTheClaim(String option, String reason) {
        kubernetes.failures.put("PATCH " + CLAIM, 422);

        assertThatThrownBy(() -> check(option)).hasMessageContaining(reason);
    }

    private String check(String options) throws Exception {
        return kubernetes.run(new CheckCommand(), SAME + options);
    }
}
