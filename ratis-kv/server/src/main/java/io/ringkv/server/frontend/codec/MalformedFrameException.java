package io.ringkv.server.frontend.codec;

/** Thrown when received bytes are not a protocol message. Has no stack trace, because the fault is the client's. */
public final class MalformedFrameException extends Exception {
    private static final long serialVersionUID = 1L;

    /** @param problem continues the sentence "The frame ..." */
    MalformedFrameException(String problem) {
        super(problem, null, false, false);
    }
}
