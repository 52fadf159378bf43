package io.ringkv.cli;

import java.util.List;

/**
 * Adds commands to {@code ringkv} from another module. Implementations are found by {@link java.util.ServiceLoader} and
 * need a public no-argument constructor. They are called on the main thread before any argument is parsed, so they must
 * be cheap and must not fail.
 */
public interface CommandProvider {
    /**
     * Returns new command objects, each annotated with {@code picocli.CommandLine.Command} or created by
     * {@link CommandGroup#of}. A name that another provider already uses is a bug and terminates the process.
     */
    List<Object> commands();
}
