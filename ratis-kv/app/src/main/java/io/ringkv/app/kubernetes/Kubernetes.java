package io.ringkv.app.kubernetes;

import java.io.IOException;
import java.net.HttpURLConnection;

/** The API of Kubernetes, within one namespace. */
public interface Kubernetes {
    String JSON = "application/json";

    /**
     * Makes one call.
     *
     * @param group such as {@code apis/apps/v1}
     * @param resource such as {@code statefulsets/ringkv}
     * @param mediaType of the body
     * @param body JSON, or empty
     * @throws IOException if no reply arrives, in which case the call may have taken effect
     */
    Reply call(String method, String group, String resource, String mediaType, String body)
            throws IOException, InterruptedException;

    default Reply get(String group, String resource) throws IOException, InterruptedException {
        return call("GET", group, resource, JSON, "");
    }

    /** Changes the given fields of an object that exists. */
    default Reply merge(String group, String resource, String fields) throws IOException, InterruptedException {
        return call("PATCH", group, resource, "application/merge-patch+json", fields);
    }

    /** Creates or changes an object. Unlike a POST, a role can allow this for single names. */
    default Reply apply(String group, String resource, String fieldManager, String object)
            throws IOException, InterruptedException {
        String query = "?fieldManager=" + fieldManager + "&force=true";
        return call("PATCH", group, resource + query, "application/apply-patch+yaml", object);
    }

    /** An HTTP status and its body. */
    record Reply(int status, String body) {
        public boolean isSuccess() {
            return status / 100 == 2;
        }

        public boolean isNotFound() {
            return status == HttpURLConnection.HTTP_NOT_FOUND;
        }

        /** The object that was read; throws with Kubernetes' reason unless the call has succeeded. */
        public KubernetesObject object(String name) throws IOException {
            requireSuccess("read " + name);
            return KubernetesObject.parse(name, body);
        }

        /** Throws unless the call has succeeded; {@code action} continues the sentence "Cannot". */
        public void requireSuccess(String action) throws IOException {
            if (!isSuccess()) {
                throw new IOException("Cannot " + action + ": " + refusal());
            }
        }

        /** Describes a reply that is no success, with Kubernetes' own reason if it has one. */
        public String refusal() {
            try {
                return "HTTP " + status + ", "
                        + KubernetesObject.parse("", body).text("message");
            } catch (IOException e) {
                return "HTTP " + status;
            }
        }
    }
}
