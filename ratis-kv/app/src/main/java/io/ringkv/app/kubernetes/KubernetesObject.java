package io.ringkv.app.kubernetes;

import io.ringkv.support.json.JsonTreeReader;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An object from Kubernetes, or a part of one. A field that is required and missing is an {@link IOException}, and
 * never a default.
 */
public final class KubernetesObject {
    private final String name;
    private final @Nullable Object tree;

    private KubernetesObject(String name, @Nullable Object tree) {
        this.name = name;
        this.tree = tree;
    }

    static KubernetesObject parse(String name, String json) throws IOException {
        String notAnObject = "The reply for " + name + " is not a JSON object";
        Object tree;
        try {
            tree = JsonTreeReader.read(json);
        } catch (IOException e) {
            throw new IOException(notAnObject, e);
        }
        if (!(tree instanceof Map)) {
            throw new IOException(notAnObject);
        }
        return new KubernetesObject(name, tree);
    }

    public boolean has(String... path) {
        return find(Object.class, path).isPresent();
    }

    public boolean is(String expected, String... path) {
        return find(String.class, path).equals(Optional.of(expected));
    }

    public boolean isTrue(String... path) {
        return find(Boolean.class, path).orElse(false);
    }

    public String text(String... path) throws IOException {
        return find(String.class, path).filter(text -> !text.isEmpty()).orElseThrow(() -> missing(path));
    }

    public int number(String... path) throws IOException {
        return find(Long.class, path)
                .filter(number -> number >= 0 && number <= Integer.MAX_VALUE)
                .orElseThrow(() -> missing(path))
                .intValue();
    }

    /** The element of a list whose field has this value; without one, an object that has no fields. */
    public KubernetesObject element(String field, String value, String... path) {
        if (find(Object.class, path).orElse(null) instanceof List<?> list) {
            for (Object each : list) {
                KubernetesObject element = new KubernetesObject(name, each);
                if (element.is(value, field)) {
                    return element;
                }
            }
        }
        return new KubernetesObject(name, null);
    }

    /** The first element of a list; without one, an object that has no fields. */
    public KubernetesObject first(String... path) {
        Object found = find(Object.class, path).orElse(null);
        return new KubernetesObject(name, found instanceof List<?> list && !list.isEmpty() ? list.getFirst() : null);
    }

    private <T> Optional<T> find(Class<T> type, String... path) {
        Object node = tree;
        for (String field : path) {
            node = node instanceof Map<?, ?> map ? map.get(field) : null;
        }
        return Optional.ofNullable(node).filter(type::isInstance).map(type::cast);
    }

    private IOException missing(String... path) {
        return new IOException(name + " has no valid " + String.join(".", path));
    }
}
