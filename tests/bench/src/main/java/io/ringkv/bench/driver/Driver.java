package io.ringkv.bench.driver;

import io.ringkv.bench.driver.Store.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/**
 * Implements {@code scripts/bench run} and {@code publish}: measures tables one after the other, and writes each when
 * it is done.
 */
public final class Driver {
    static final String MACHINE = "machine";

    private static final int EXIT_USAGE = 2;
    private static final int EXIT_OPERATIONS_FAILED = 8;

    private final Options given;
    private final boolean publishes;
    private final Path out;
    private final Path page;
    private final List<Table> tables;
    private final Map<Program, Installation> installations = new EnumMap<>(Program.class);

    /** Checks the arguments and the page, so that a mistake shows before the measurements. */
    private Driver(List<String> arguments) throws IOException {
        given = Options.parse(arguments);
        publishes = given.words().get(0).equals("publish");
        out = Path.of(given.text("--out"));
        page = given.has("--page")
                ? Path.of(given.text("--page"))
                : Installation.ROOT.resolve("docs/reference/performance.md");
        List<String> names = given.words().subList(1, given.words().size());
        if (!publishes && (names.isEmpty() || given.has("--page"))) {
            throw new IllegalArgumentException("run needs the name of a table, and takes no --page");
        }
        tables = (names.isEmpty() ? Tables.PUBLISHED : names)
                .stream().map(name -> Tables.named(name, given)).toList();
        if (publishes) {
            if (!Files.isRegularFile(page)) {
                throw new IllegalArgumentException("the page " + page + " does not exist");
            }
            for (Table table : tables) {
                var unused = Page.replace(Files.readString(page), table.name(), "");
            }
        }
    }

    /** Arguments: those of the script, with {@code --out}. */
    public static void main(String[] args) {
        Runtime.getRuntime().addShutdownHook(new Thread(Driver::killChildren));
        int exitCode = 1;
        try {
            exitCode = new Driver(List.of(args)).run();
        } catch (IllegalArgumentException e) {
            System.err.println("bench: " + e.getMessage() + " (see scripts/bench --help)");
            exitCode = EXIT_USAGE;
        } catch (IOException e) {
            System.err.println("bench: " + e.getMessage());
        } catch (Exception e) {
            e.printStackTrace(System.err);
        }
        System.exit(exitCode);
    }

    /** The servers have sessions of their own, so Ctrl-C does not reach them. */
    private static void killChildren() {
        List<ProcessHandle> children = ProcessHandle.current().descendants().toList();
        children.forEach(ProcessHandle::destroyForcibly);
        ProcessHandle.current().children().forEach(child -> child.onExit().join());
    }

    private int run() throws Exception {
        long began = System.nanoTime();
        Files.createDirectories(out.resolve("logs"));
        Path csv = Files.writeString(out.resolve("samples.csv"), Sample.HEADER);
        for (Table table : tables) {
            for (Store store : table.stores()) {
                if (!installations.containsKey(store.program())) {
                    installations.put(store.program(), Installation.of(store.program(), given.text("--baseline")));
                }
            }
        }
        boolean failed = false;
        Map<Store, Steps> running = new LinkedHashMap<>();
        boolean hasBrokenOff = false;
        for (Table table : tables) {
            try {
                Report report = new Rounds(table, installations, running, csv).run();
                write(report);
                failed |= table.stores().stream().anyMatch(store -> store.isRingKv() && report.failures(store) > 0);
            } catch (IOException | ExecutionException | IllegalStateException e) {
                // The other tables are still worth their time.
                System.err.println("bench: the table " + table.name() + " broke off: " + e.getMessage());
                hasBrokenOff = true;
                endAll(running);
                if (isWholePage()) {
                    publish(table.name(), "Its measurement broke off.\n");
                }
            }
        }
        endAll(running);
        if (isWholePage()) {
            String run = "All tables are from one run of `scripts/bench publish" + given.toRepeat() + "`, which took "
                    + Math.round(Usage.secondsSince(began) / 60) + " minutes.\n";
            publish(MACHINE, run + conditions(tables) + "\n");
        }
        return hasBrokenOff ? 1 : failed ? EXIT_OPERATIONS_FAILED : 0;
    }

    private static void endAll(Map<Store, Steps> running) throws IOException, InterruptedException {
        for (Steps steps : running.values()) {
            steps.end();
        }
        running.clear();
    }

    private void publish(String marker, String text) throws IOException {
        Files.writeString(page, Page.replace(Files.readString(page), marker, text));
    }

    /** The page then names the machine once. A table that is published alone names its own. */
    private boolean isWholePage() {
        return given.words().size() == 1;
    }

    private void write(Report report) throws IOException {
        Table table = report.table();
        String command = "scripts/bench " + given.words().get(0) + " " + table.name() + given.toRepeat();
        String text = report.markdown(command, isWholePage() ? "" : conditions(List.of(table)) + "\n");
        String section = "## " + table.name() + "\n\n" + text + "\n";
        System.out.print(section);
        Files.writeString(out.resolve("report.md"), section, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        if (!table.axis().isEmpty()) {
            Files.writeString(out.resolve(report.plotFile()), report.svg());
            if (publishes) {
                Files.writeString(page.resolveSibling(report.plotFile()), report.svg());
            }
        }
        if (publishes) {
            publish(table.name(), text);
        }
    }

    private String conditions(List<Table> measured) throws IOException {
        List<String> programs = new ArrayList<>();
        installations.forEach((program, installation) -> {
            if (measured.stream()
                    .flatMap(table -> table.stores().stream())
                    .anyMatch(store -> store.program() == program)) {
                programs.add(installation.version());
            }
        });
        String processor;
        try (Stream<String> lines = Files.lines(Path.of("/proc/cpuinfo"))) {
            processor = lines.filter(line -> line.startsWith("model name"))
                    .map(line -> line.substring(line.indexOf(':') + 1).strip())
                    .findFirst()
                    .orElse(System.getProperty("os.arch"));
        }
        String jit = System.getenv().getOrDefault("RINGKV_JIT", "");
        String javaOptions = System.getenv().getOrDefault("RINGKV_JAVA_OPTS", "");
        return "Programs: " + String.join("; ", programs) + ". Servers and clients shared "
                + Runtime.getRuntime().availableProcessors() + " cores (" + processor + "), with "
                + Files.getFileStore(out).type() + " and JDK "
                + Runtime.version().feature() + "."
                + (jit.isEmpty() ? "" : " RingKV had `RINGKV_JIT=" + jit + "`.")
                + (javaOptions.isEmpty() ? "" : " RingKV had `RINGKV_JAVA_OPTS=" + javaOptions + "`.");
    }
}
