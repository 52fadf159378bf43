package io.ringkv.lab.nemesis;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The members of a cluster that faults may target, by their names in {@code scripts/cluster}.
 *
 * @param servers one or more
 * @param managers one or more; in a cluster of nodes, the same as the servers
 * @param nextServer number that no server has had yet
 */
public record MemberIds(List<String> servers, List<String> managers, int nextServer) {
    /** Requires at least one server and one manager. */
    public MemberIds {
        servers = List.copyOf(servers);
        managers = List.copyOf(managers);
        if (servers.isEmpty() || managers.isEmpty()) {
            throw new IllegalArgumentException("members: " + servers.size() + " servers, " + managers.size()
                    + " managers (expected: 1 or more of each)");
        }
    }

    /** Of a cluster that was just made. */
    public static MemberIds first(int servers, int managers) {
        return new MemberIds(names("s", servers), names("m", managers), servers + 1);
    }

    /** Of a cluster of nodes that was just made. */
    public static MemberIds firstNodes(int nodes) {
        return new MemberIds(names("n", nodes), names("n", nodes), nodes + 1);
    }

    private static List<String> names(String prefix, int count) {
        return IntStream.rangeClosed(1, count).mapToObj(k -> prefix + k).toList();
    }
}
