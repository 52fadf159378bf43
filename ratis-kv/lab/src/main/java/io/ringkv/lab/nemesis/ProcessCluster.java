package io.ringkv.lab.nemesis;

import io.ringkv.lab.schedule.Capability;
import io.ringkv.lab.workload.call.OwnSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Controls a cluster of separate processes on this machine by calling {@code scripts/cluster}. Used by one thread at a
 * time.
 */
public final class ProcessCluster implements AutoCloseable {
    private static final long LONGEST_COMMAND_SECONDS = 180;
    private static final int MOST_TRIES = 20;
    private static final long RETRY_MILLIS = 250;
    private static final String SETTINGS = "cluster.env";

    private final Path script;
    private final Path directory;
    private final Path output;
    private final Map<String, String> environment;
    private volatile @Nullable Process current;
    private volatile boolean over;
    private final Thread atExit = new Thread(this::killAll);

    /**
     * A cluster that does not exist yet.
     *
     * @param script {@code scripts/cluster}
     * @param directory where its files go
     * @param output file that receives the script's output
     * @param environment of the processes
     */
    public ProcessCluster(Path script, Path directory, Path output, Map<String, String> environment) {
        this.script = script;
        this.directory = directory;
        this.output = output;
        this.environment = Map.copyOf(environment);
    }

    /**
     * Whether this machine permits what some faults need.
     *
     * @return empty if it does, otherwise why not
     */
    public static String obstacle(Path script, Capability capability) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(script.toString(), "can", capability.toString())
                .redirectErrorStream(true)
                .start();
        process.getOutputStream().close();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        int code = process.waitFor();
        return code == 0 ? "" : said.isEmpty() ? "no " + capability : said;
    }

    /**
     * Creates the cluster and waits until it is ready. From then on it does not outlive this process.
     *
     * @param managers 0 to make each server a node
     * @param capabilities the capabilities to create it with
     * @param more flags for {@code scripts/cluster up}
     */
    public void up(int servers, int managers, int basePort, Set<Capability> capabilities, List<String> more)
            throws IOException, InterruptedException {
        Runtime.getRuntime().addShutdownHook(atExit);
        List<String> words = new ArrayList<>(List.of("up"));
        words.addAll(
                managers == 0
                        ? List.of("--nodes", Integer.toString(servers))
                        : List.of("--servers", Integer.toString(servers), "--managers", Integer.toString(managers)));
        words.addAll(List.of("--base-port", Integer.toString(basePort)));
        words.addAll(more);
        capabilities.forEach(capability -> words.add(capability.flag()));
        run(words);
    }

    /** Does one thing to it, such as {@code kill s1}. */
    public void command(List<String> words) throws IOException, InterruptedException {
        run(words);
    }

    /** Like {@link #command}, but returns whether the command succeeded. */
    public boolean tryCommand(List<String> words) throws IOException, InterruptedException {
        return exitCode(words) == 0;
    }

    /** Runs the {@code ringkv} command beside the script, and returns whether it succeeded. */
    boolean tryRingKv(List<String> words) throws IOException, InterruptedException {
        return exitCode(script.resolveSibling("ringkv"), words, List.of(), false) == 0;
    }

    /** Appends a line to the script's output file. */
    void note(String line) throws IOException {
        Files.writeString(output, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Where a process keeps its data. */
    Path data(String id) {
        Path disk = directory.resolve(id).resolve("disk");
        return (Files.exists(disk) ? disk : directory.resolve(id)).resolve("data");
    }

    private void run(List<String> words) throws IOException, InterruptedException {
        int code = exitCode(words);
        if (code != 0) {
            throw new IOException(String.join(" ", words) + " failed with exit code " + code + "; see " + output);
        }
    }

    private int exitCode(List<String> words) throws IOException, InterruptedException {
        if (over) {
            throw new IOException("the cluster is being removed");
        }
        return exitCode(words, false);
    }

    private int exitCode(List<String> words, boolean isLast) throws IOException, InterruptedException {
        return exitCode(script, words, List.of("--dir", directory.toString()), isLast);
    }

    private int exitCode(Path program, List<String> words, List<String> flags, boolean isLast)
            throws IOException, InterruptedException {
        // After Ctrl-C it is this process that undoes what the script has done.
        List<String> command = OwnSession.command();
        command.add(program.toString());
        command.addAll(words);
        command.addAll(flags);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
        builder.environment().putAll(environment);
        Process process = builder.start();
        current = process;
        if (over && !isLast) {
            end(process);
        }
        process.getOutputStream().close();
        if (!process.waitFor(LONGEST_COMMAND_SECONDS, TimeUnit.SECONDS)) {
            process.destroy();
            throw new IOException(String.join(" ", words) + " did not end within " + LONGEST_COMMAND_SECONDS + " s");
        }
        return process.exitValue();
    }

    /** Where its files are. */
    public Path directory() {
        return directory;
    }

    /** Kills what runs and deletes its data, but for its settings and logs, which go to the other directory. */
    public void destroyKeepingLogs(Path logs) throws IOException, InterruptedException {
        Files.createDirectories(logs);
        Files.copy(directory.resolve(SETTINGS), logs.resolve(SETTINGS));
        try (var members = Files.newDirectoryStream(directory)) {
            for (Path member : members) {
                Path log = member.resolve("log");
                if (Files.exists(log)) {
                    Files.copy(log, logs.resolve(member.getFileName() + ".log"));
                }
            }
        }
        run(List.of("destroy", "--yes"));
    }

    private static void end(Process process) {
        List<ProcessHandle> begun = process.descendants().toList();
        process.destroy();
        begun.forEach(ProcessHandle::destroy);
    }

    private void killAll() {
        // The nemesis thread may still try to restart what it has killed.
        over = true;
        try {
            Process under = current;
            if (under != null) {
                end(under);
            }
            // Those that are gone already make it fail, after it has killed the others.
            exitCode(List.of("kill", "all"), true);
            // All processes are dead. This removes their disks and network, once no other command holds the lock.
            int tries = 0;
            while (exitCode(List.of("down"), true) != 0 && ++tries < MOST_TRIES) {
                TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
            }
        } catch (IOException e) {
            return;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Kills what runs; the files stay. */
    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            return; // the JVM is already shutting down, and the hook kills the cluster
        }
        if (Files.exists(directory)) {
            killAll();
        }
    }
}
