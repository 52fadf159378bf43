package io.ringkv.common.error;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Keeps {@code docs/reference/errors.md} in sync with the code. {@code -Dringkv.regenerate=true} regenerates it. */
class ErrorDocumentTest {

    private static final Path DOCUMENT = SourceTree.path("docs/reference/errors.md");

    @Test
    void listsEveryCodeAsItIs() throws IOException {
        String expected = render();
        if (Boolean.getBoolean("ringkv.regenerate")) {
            Files.createDirectories(DOCUMENT.toAbsolutePath().normalize().getParent());
            Files.writeString(DOCUMENT, expected);
        }

        assertThat(Files.readString(DOCUMENT))
                .as("docs/reference/errors.md; regenerate it with -Dringkv.regenerate=true")
                .isEqualTo(expected);
    }

    private static String render() {
        StringBuilder text = new StringBuilder("""
                # Errors

                Every RingKV error has a code with a name and a number. Neither ever changes. The hundreds of
                a number determine its family, and the family tells the caller how to react, so a client can also handle
                codes from newer releases. A number outside all families counts as INTERNAL.

                Messages have the form `CODE: sentence. cause. what to do next.`

                The column *Applied* says whether an attempt that failed with the code may have changed data. A code
                describes one attempt, and a request is "not applied" only if that is true of all its attempts. The client
                library tracks this and reports OUTCOME_UNKNOWN if any attempt is in doubt.

                A failed gRPC call carries the code in the trailer `ringkv-failure-bin`. Without that trailer, only the
                statuses INVALID_ARGUMENT, NOT_FOUND, FAILED_PRECONDITION and ABORTED prove that the request was not
                applied, because gRPC never generates them itself. Any other status, including UNAVAILABLE, can also come
                from a call that was interrupted in transit, and leaves the outcome in doubt.

                This page is generated from `io.ringkv.common.error.ErrorCode`. `ErrorDocumentTest` checks it, and
                regenerates it when run with `-Dringkv.regenerate=true`.

                ## Families

                | Family | Numbers | What the caller does | Applied | Exit code | gRPC status |
                |---|---|---|---|---|---|
                """);
        for (ErrorFamily family : ErrorFamily.values()) {
            String numbers = family == ErrorFamily.OK ? "0" : family.firstNumber() + "–" + family.lastNumber();
            row(
                    text,
                    family,
                    numbers,
                    family.decision(),
                    family.effect().text(),
                    family.exitCode().value(),
                    family.grpcStatus());
        }
        for (ErrorFamily family : ErrorFamily.values()) {
            if (family != ErrorFamily.OK) {
                renderCodes(text, family);
            }
        }
        return text.toString();
    }

    private static void renderCodes(StringBuilder text, ErrorFamily family) {
        text.append("\n## ").append(family).append("\n\n");
        row(text, "Number", "Code", "Meaning", "What to do", "Applied", "Exit code", "gRPC status");
        text.append("|---|---|---|---|---|---|---|\n");
        for (ErrorCode code : ErrorCode.values()) {
            if (code.family() == family) {
                row(
                        text,
                        code.number(),
                        code,
                        code.meaning(),
                        code.advice(),
                        code.effect().text(),
                        code.exitCode().value(),
                        code.grpcStatus());
            }
        }
    }

    private static void row(StringBuilder text, Object... cells) {
        for (Object cell : cells) {
            text.append("| ").append(cell).append(' ');
        }
        text.append("|\n");
    }
}
