package io.ringkv.cli;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Thrown when a command group is called without a subcommand. The handler prints the list of subcommands. */
final class MissingCommandException extends ParameterException {
    private static final long serialVersionUID = 1L;

    MissingCommandException(CommandLine group) {
        super(group, "a command is missing");
    }
}
