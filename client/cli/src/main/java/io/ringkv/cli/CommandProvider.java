package io.ringkv.cli;

import java.util.List;

/**
 * Adds commands to {@code ringkv} from another module. Implementations are found by {@link java.util.ServiceLoader} and
 * need a public no-argument constructor. They are called on the main thread before any argument is parsed, so they must
 * be cheap and must not fail.
 */
public interface CommandProvider {
    /**
     * Returns the commands, each a {@link LazyCommand}, a class annotated with {@code picocli.CommandLine.Command}, or
     * a new instance of such a class. Their names must be unique.
     */
    List<Object> commands();
}
