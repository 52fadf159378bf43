package io.ringkv.cli.lease;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the processes of a job: the command, its descendants and, on Linux, all that are in its session or have
 * inherited its marker variable. The last two rules find the processes whose parent has exited. Thread-safe.
 */
final class JobProcesses {
    private final ProcessHandle root;
    private final boolean hasParent;
    private final String marker;
    private final Optional<Stat> self = Stat.of(ProcessHandle.current());
    private final Set<ProcessHandle> known = new LinkedHashSet<>();

    /** The ids that the sessions of the command and its parent have, if they start any. */
    private final Set<Long> sessions = new LinkedHashSet<>();

    /** Fields of /proc/PID/stat. */
    private record Stat(boolean isZombie, long session, boolean hasTerminal, long startTicks) {
        static Optional<Stat> of(ProcessHandle process) {
            return read(process, "stat")
                    .map(line -> line.substring(line.lastIndexOf(')') + 2).split(" ", -1))
                    .map(fields -> new Stat(
                            fields[0].equals("Z") && Long.parseLong(fields[17]) <= 1,
                            Long.parseLong(fields[3]),
                            !fields[4].equals("0"),
                            Long.parseLong(fields[19])));
        }
    }

    /**
     * @param hasParent whether the root is a parent that waits for the command, or the command itself
     * @param marker a NAME=VALUE that is in the environment of this job only
     */
    JobProcesses(ProcessHandle root, boolean hasParent, String marker) {
        this.root = root;
        this.hasParent = hasParent;
        this.marker = marker;
        known.add(root);
        sessions.add(root.pid());
    }

    /** The process of the command, if there is one. */
    List<ProcessHandle> command() {
        return hasParent ? root.children().toList() : List.of(root);
    }

    boolean isParent(ProcessHandle process) {
        return hasParent && process.equals(root);
    }

    /** Whether this process has a controlling terminal, or the platform does not tell. */
    static boolean mayHaveTerminal() {
        return Stat.of(ProcessHandle.current()).map(Stat::hasTerminal).orElse(true);
    }

    /** The processes that are running now, the root first. */
    synchronized List<ProcessHandle> find() {
        if (sessions.size() == 1 && root.isAlive()) {
            command().forEach(process -> sessions.add(process.pid()));
        }
        ProcessHandle.allProcesses()
                .filter(process -> !known.contains(process) && belongs(process))
                .forEach(known::add);
        known.removeIf(process ->
                !process.isAlive() || Stat.of(process).filter(Stat::isZombie).isPresent());
        known.addAll(known.stream()
                .filter(process -> process.parent().filter(known::contains).isEmpty())
                .flatMap(ProcessHandle::descendants)
                .filter(process -> Stat.of(process).filter(Stat::isZombie).isEmpty())
                .toList());
        return List.copyOf(known);
    }

    /** Whether a process has detached itself into a session of its own. */
    synchronized boolean isDaemon(ProcessHandle process) {
        return Stat.of(process)
                .filter(stat -> !sessions.contains(stat.session) && stat.session != self.orElseThrow().session)
                .isPresent();
    }

    private boolean belongs(ProcessHandle process) {
        return Stat.of(process)
                .filter(stat -> stat.startTicks >= self.orElseThrow().startTicks)
                .filter(stat -> sessions.contains(stat.session)
                        || ("\0" + read(process, "environ").orElse("")).contains("\0" + marker + "\0"))
                .isPresent();
    }

    private static Optional<String> read(ProcessHandle process, String file) {
        // Unlike a channel, this stream also works on an interrupted thread.
        try (InputStream in = new FileInputStream("/proc/" + process.pid() + "/" + file)) {
            return Optional.of(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1))
                    .filter(text -> !text.isEmpty());
        } catch (IOException goneOrNotOurs) {
            return Optional.empty();
        }
    }
}
