package io.ringkv.app.hook;

import io.ringkv.app.kubernetes.Kubernetes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;

/** Stores the objects that are applied, and records each change. */
final class FakeKubernetes implements Kubernetes {
    final Map<String, String> objects = new HashMap<>();
    /** The statuses with which calls fail, by method and resource, such as {@code GET secrets/kv-ca}. */
    final Map<String, Integer> failures = new HashMap<>();
    /** Such as {@code merge secrets/kv-ca {}}. */
    final List<String> changes = new ArrayList<>();

    /** Takes JSON with single quotes. */
    void store(String resource, String json) {
        objects.put(resource, json.replace('\'', '"'));
    }

    /** Runs a hook for the StatefulSet {@code kv}. */
    String run(KubernetesHook hook, String options) throws IOException, InterruptedException {
        new CommandLine(hook).parseArgs(("kv " + options).split(" +", 0));
        return hook.run(this, "kv");
    }

    @Override
    public Reply call(String method, String group, String target, String mediaType, String body) {
        String resource = target.replaceFirst("\\?.*", "");
        Integer failure = failures.get(method + " " + resource);
        if (failure != null) {
            return new Reply(failure, "{\"message\": \"it is refused\"}");
        }
        boolean applies = mediaType.contains("apply-patch");
        String object = applies ? body : objects.get(resource);
        if (object == null) {
            return new Reply(404, "{}");
        }
        objects.put(resource, object);
        if (!method.equals("GET")) {
            changes.add((applies ? "apply " : "merge ") + resource + " " + body);
        }
        return new Reply(200, object);
    }
}
