package io.ringkv.testing.lab.file;

import java.io.IOException;

/** Thrown when a text is not valid EDN. */
final class EdnException extends IOException {
    private static final long serialVersionUID = 1L;

    EdnException(String reason) {
        super(reason);
    }
}
