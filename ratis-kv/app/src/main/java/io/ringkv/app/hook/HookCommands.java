package io.ringkv.app.hook;

import io.ringkv.cli.LazyCommand;
import java.util.List;

/** The commands of {@code ringkv hook}. */
public final class HookCommands {
    private HookCommands() {}

    public static LazyCommand group() {
        return LazyCommand.group(
                "hook",
                "Run a job of the Helm chart.",
                () -> List.of(
                        new CheckCommand(),
                        new IssueCommand(),
                        new RestoredCommand(),
                        new DecommissionCommand.Drain(),
                        new DecommissionCommand.Remove()));
    }
}
