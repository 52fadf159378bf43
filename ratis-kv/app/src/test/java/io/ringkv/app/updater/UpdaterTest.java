package io.ringkv.app.updater;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.app.kubernetes.Kubernetes;
import io.ringkv.app.kubernetes.PodAccount;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Starts from three ready and outdated pods, and changes what Kubernetes replies. */
final class UpdaterTest {
    private static final String SET = """
            {'metadata': {'uid': 'set', 'generation': 2, 'annotations': {'ringkv.io/rollout': 'this'}},
             'spec': {'replicas': 3, 'updateStrategy': {'type': 'OnDelete'}},
             'status': {'observedGeneration': 2, 'replicas': 3, 'availableReplicas': 3, 'updateRevision': 'new'}}""";
    private static final String POD = """
            {'metadata': {'ownerReferences': [{'uid': 'set'}], 'uid': 'pod', 'resourceVersion': '7',
              'labels': {'controller-revision-hash': 'old'}},
             'status': {'phase': 'Running', 'conditions': [{'status': 'True', 'type': 'Ready'}], 'containerStatuses': []}}""";

    private final Map<String, Kubernetes.Reply> replies = new HashMap<>();
    private final List<String> changes = new ArrayList<>();
    private Kubernetes.Reply replyToChange = new Kubernetes.Reply(201, "{}");

    @BeforeEach
    void haveThreeOutdatedPods() {
        reply("statefulsets/kv", SET);
        for (int number = 0; number < 3; number++) {
            reply("pods/kv-" + number, POD);
        }
    }

    @Test
    void evictsTheHighestPodButNotItsSuccessor() throws Exception {
        assertThat(step(false)).isEqualTo(new Updater.Progress(false, "Replacing kv-2"));
        assertThat(changes)
                .singleElement()
                .asString()
                .startsWith("POST pods/kv-2/eviction")
                .contains("{\"preconditions\":{\"uid\":\"pod\"}}");
    }

    @Test
    void saysWhyKubernetesKeepsAPod() throws Exception {
        replyToChange = new Kubernetes.Reply(429, "{\"message\": \"the budget forbids it\"}");

        assertThat(step(false).text()).isEqualTo("Cannot replace kv-2: HTTP 429, the budget forbids it");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            statefulsets/kv | 'updateRevision'        | 'x'                     | has no valid status.updateRevision
            statefulsets/kv | 'new'                   | ''                      | has no valid status.updateRevision
            statefulsets/kv | 'availableReplicas'     | 'x'                     | has no valid status.availableReplicas
            statefulsets/kv | {'replicas': 3          | {'replicas': '3'        | has no valid spec.replicas
            statefulsets/kv | eneration'              | x'                      | has no valid metadata.generation
            statefulsets/kv | 'generation': 2         | 'generation': 3         | has not yet processed
            statefulsets/kv | 'this'                  | 'former'                | is not of this updater's rollout
            statefulsets/kv | OnDelete                | RollingUpdate           | is not OnDelete
            statefulsets/kv | 'uid'                   | 'deletionTimestamp'     | is being deleted
            statefulsets/kv | 'new'}}                 | 'new'                   | is not a JSON object
            pods/kv-0       | controller-revision     | x                       | has no valid metadata.labels
            pods/kv-0       | 'uid': 'pod'            | 'x': 1                  | has no valid metadata.uid
            pods/kv-0       | 'set'                   | 'former'                | does not belong to
            pods/kv-0       | 'status': {             | 'x': {                  | has no valid status.phase
            """)
    void replacesNothingIfItCannotTell(String resource, String part, String replacement, String reason)
            throws Exception {
        reply(resource, (resource.startsWith("pods") ? POD : SET).replace(part, replacement));

        assertThat(step(false).text()).startsWith("Replacing no pod.").contains(reason);
        assertThat(changes).isEmpty();
    }

    @Test
    void replacesNothingIfOnePodCannotBeRead() throws Exception {
        replies.put("pods/kv-0", new Kubernetes.Reply(403, "{\"message\": \"forbidden\"}"));
        assertThat(step(false).text()).endsWith("Cannot read kv-0: HTTP 403, forbidden");

        replies.put("pods/kv-0", new Kubernetes.Reply(404, ""));
        assertThat(step(false).text()).isEqualTo("Waiting for kv-0 to be ready");

        replies.remove("pods/kv-0");
        assertThat(step(false)).isEqualTo(new Updater.Progress(false, "Replacing no pod. No reply"));
        assertThat(changes).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            Running | {'name': 'node', 'state': {'waiting': {'reason': 'CrashLoopBackOff'}}}  | true
            Running | {'name': 'proxy', 'state': {'waiting': {'reason': 'CrashLoopBackOff'}}} | false
            Pending | {'name': 'node', 'state': {'waiting': {'reason': 'ErrImagePull'}}}      | true
            Pending | ""                                                                      | true
            Pending | {'name': 'node', 'state': {'running': {}}}                              | false
            """)
    void deletesOneOfTwoUnreadyPodsOnlyWhileItsOwnNodeIsStopped(String phase, String container, boolean deletes)
            throws Exception {
        String unready = POD.replace("True", "False");
        reply("pods/kv-0", unready);
        reply("pods/kv-1", unready.replace("Running", phase).replace("[]", "[" + container + "]"));

        assertThat(step(false).text()).isEqualTo(deletes ? "Replacing kv-1" : "Waiting for kv-1 kv-0 to be ready");
        assertThat(changes)
                .hasSize(deletes ? 1 : 0)
                .allMatch(call -> call.startsWith("DELETE pods/kv-1 ") && call.contains("\"resourceVersion\":\"7\""));
    }

    @Test
    void anObserverNeedsNoPodsAndIsDoneWhenAllAreUpToDate() throws Exception {
        replies.keySet().removeIf(resource -> resource.startsWith("pods/"));
        assertThat(step(true).text()).contains("0 are up to date");

        reply("statefulsets/kv", SET.replace("'updateRevision'", "'updatedReplicas': 3, 'updateRevision'"));
        assertThat(step(true).isDone()).isTrue();
        assertThat(changes).isEmpty();
    }

    @Test
    void saysWhatItLacksOutsideAPod() {
        assertThatThrownBy(() -> new PodAccount(Map.of())).hasMessageContaining("KUBERNETES_SERVICE_HOST is not set");
    }

    private void reply(String resource, String json) {
        replies.put(resource, new Kubernetes.Reply(200, json.replace('\'', '"')));
    }

    private Updater.Progress step(boolean observes) throws InterruptedException {
        Kubernetes kubernetes = (method, group, resource, mediaType, body) -> {
            if (!method.equals("GET")) {
                changes.add(method + " " + resource + " " + body);
                return replyToChange;
            }
            Kubernetes.Reply reply = replies.get(resource);
            if (reply == null) {
                throw new IOException("No reply");
            }
            return reply;
        };
        return new Updater(kubernetes, "kv", "this", observes).step();
    }
}
