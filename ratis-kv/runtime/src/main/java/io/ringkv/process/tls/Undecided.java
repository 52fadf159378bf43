package io.ringkv.process.tls;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;

/** Words the refusal to start until the operator has decided who may use a process. Each names both ways. */
final class Undecided {
    private Undecided() {}

    /** @param givingTheKey continues "Run ringkv init, and" */
    static RingKvException withoutKey(String problem, String givingTheKey) {
        return refusal(
                problem,
                "Run ringkv init, and " + givingTheKey + ". In a cluster that already runs without TLS, also set"
                        + " tls.mode to allow. To serve everybody who reaches a port instead, set tls.mode to off");
    }

    static RingKvException refusal(String problem, String ways) {
        return RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                .sentence(problem)
                .reason("It has changed nothing")
                .advice(ways + ". See docs/operate/security.md")
                .build();
    }
}
