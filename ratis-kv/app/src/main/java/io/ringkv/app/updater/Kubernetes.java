package io.ringkv.app.updater;

import java.io.IOException;

/** The API of Kubernetes, within one namespace. */
interface Kubernetes {
    /**
     * Makes one call.
     *
     * @param group such as {@code apis/apps/v1}
     * @param resource such as {@code statefulsets/ringkv}
     * @param body JSON, or empty
     * @throws IOException if no reply arrives, in which case the call may have taken effect
     */
    Reply call(String method, String group, String resource, String body) throws IOException, InterruptedException;

    /** An HTTP status and its body. */
    record Reply(int status, String body) {
        /** Describes a reply that is no success, with Kubernetes' own reason if it has one. */
        String refusal() {
            try {
                return "HTTP " + status + ", "
                        + KubernetesObject.parse("", body).text("message");
            } catch (IOException e) {
                return "HTTP " + status;
            }
        }
    }
}
