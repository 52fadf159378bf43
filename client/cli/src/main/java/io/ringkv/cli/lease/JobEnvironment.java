package io.ringkv.cli.lease;

import java.util.HashMap;
import java.util.Map;

/** Undoes the launcher's changes to the environment, such as the locale; see scripts/lib/environment.sh. */
final class JobEnvironment {
    private static final String SAVED = "_RINGKV_CALLER_";

    private JobEnvironment() {}

    /** Restores the environment of the launcher's caller, if the launcher has saved it. */
    static void restore(Map<String, String> environment) {
        String count = environment.get(SAVED + "COUNT");
        if (count == null) {
            return;
        }
        Map<String, String> original = new HashMap<>();
        for (int i = 0; i < Integer.parseInt(count); i++) {
            String[] entry = environment.getOrDefault(SAVED + i, "").split("=", 2);
            if (entry.length == 2) {
                original.put(entry[0], entry[1]);
            }
        }
        // Unchanged variables are not written again, because Java cannot encode values that are not valid text.
        environment.entrySet().removeIf(entry -> !original.remove(entry.getKey(), entry.getValue()));
        environment.putAll(original);
    }
}
