package io.ringkv.cli.doctor;

import io.ringkv.rpc.SignInStatus;
import java.util.List;

/** Checks authentication. Pure. */
final class AccessChecks {

    private AccessChecks() {}

    /** No finding while it is disabled. */
    static List<DoctorFinding> of(SignInStatus self) {
        if (!self.getEnabled()) {
            return List.of();
        }
        return List.of(
                self.getEncrypted()
                        ? DoctorFinding.ok("authentication", "enabled, over TLS")
                        : DoctorFinding.warning(
                                "authentication",
                                "enabled, but without TLS",
                                "Passwords cross the network in plaintext, and anybody who reaches a peer or Raft port bypasses authentication.",
                                "Turn on TLS, and then replace all passwords and tokens."));
    }
}
