package io.ringkv.gateway.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;

/** A running program that {@code scripts/install-test-programs} installs. */
final class Program implements AutoCloseable {
    private final Process process;

    private Program(Process process) {
        this.process = process;
    }

    /** Runs a program to its end, which must be a success. */
    static void run(String input, String name, String... arguments) throws IOException {
        Process process = command(name, arguments).start();
        try (var in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue()).as(output).isZero();
    }

    /** Starts an HTTP server, and waits until it answers a request for the path with status 200. */
    static Program serve(String address, String path, Path log, String name, String... arguments) throws IOException {
        Program program = new Program(
                command(name, arguments).redirectOutput(log.toFile()).start());
        try {
            EmbeddedCluster.await(Http.TIMEOUT, () -> !program.process.isAlive() || answers(address, path), () -> name);
            assertThat(program.process.isAlive()).as(Files.readString(log)).isTrue();
            return program;
        } catch (RuntimeException | AssertionError e) {
            program.close();
            throw e;
        }
    }

    private static boolean answers(String address, String path) {
        try {
            return Http.get(address, path).statusCode() == 200;
        } catch (CompletionException notListening) {
            return false;
        }
    }

    private static ProcessBuilder command(String name, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of(Prerequisites.program(name).toString()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).redirectErrorStream(true);
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }
}
