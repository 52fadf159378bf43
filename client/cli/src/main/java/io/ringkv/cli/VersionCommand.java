package io.ringkv.cli;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.support.build.BuildVersion;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

/** Implements {@code ringkv version}, which prints the version and commit of RingKV and the Java version. */
@Command(
        name = "version",
        description = "Print the version and the commit.",
        footer = {"", "Example:", "  ringkv version -o json"})
final class VersionCommand extends RingKvTask {

    @Override
    protected int run(Console console) {
        switch (console.format()) {
            case JSON, JSONL -> {
                Map<String, @Nullable Object> document = Console.document();
                document.put("version", BuildVersion.current());
                document.put("commit", BuildVersion.commit());
                document.put("java", Runtime.version().toString());
                console.document(document);
            }
            case RAW -> console.line(BuildVersion.current());
            case TABLE, SVG -> console.line(text());
        }
        return 0;
    }

    private static String text() {
        return "ringkv " + BuildVersion.current() + " (commit " + BuildVersion.commit() + ", Java " + Runtime.version()
                + ")";
    }

    /** The same text for {@code --version}. */
    static final class Provider implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {text()};
        }
    }
}
