package io.ringkv.bench.driver;

import io.ringkv.bench.driver.Store.Program;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/**
 * An installed program, which scripts/lib/bench-store.sh can start.
 *
 * @param home a distribution, or the program itself
 * @param version its name and version
 */
record Installation(Program program, String home, String version) {
    static final Path ROOT = Path.of(System.getProperty("bench.root", "."));

    /** Installs or builds the program, unless that was done before. */
    static Installation of(Program program, String baseline) throws IOException, InterruptedException {
        List<String> lines = output(new Installation(program, baseline, "")
                        .script("install")
                        .redirectError(Redirect.INHERIT))
                .lines()
                .toList();
        return new Installation(program, lines.get(0), lines.get(1));
    }

    ProcessBuilder script(Object... arguments) {
        ProcessBuilder builder =
                new ProcessBuilder(ROOT.resolve("scripts/lib/bench-store.sh").toString(), program.toString(), home);
        List.of(arguments).forEach(argument -> builder.command().add(argument.toString()));
        return builder;
    }

    /** Runs a command and returns what it has printed; throws if it fails. */
    static String output(ProcessBuilder builder) throws IOException, InterruptedException {
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", builder.command()) + " exited with " + process.exitValue());
        }
        return output;
    }
}
