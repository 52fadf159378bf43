package io.ringkv.cli.doctor;

import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.SignInStatus;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.support.health.OpenPorts;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Checks authentication. Pure. */
final class AccessChecks {
    /** Tenants choose the number and the names of their users. */
    private static final int USERS_NAMED = 20;

    private AccessChecks() {}

    /** No finding while it is disabled in a cluster that admits only its own account or the holders of certificates. */
    static List<DoctorFinding> of(SignInStatus self, TlsChecks tls, ShardMap map) {
        if (self.getEnabled()) {
            return List.of(
                    tls.acceptsPlaintextFromOthers()
                            ? DoctorFinding.warning(
                                    "authentication",
                                    "enabled, but without TLS",
                                    OpenPorts.despiteAuthentication(map) + ".",
                                    "Turn on TLS, and then replace all passwords and tokens.")
                            : DoctorFinding.ok(
                                    "authentication", self.getEncrypted() ? "enabled, over TLS" : "enabled"));
        }
        List<String> open = tls.servingEverybody();
        if (open.isEmpty() && self.getExposedKeyspacesCount() == 0) {
            return List.of();
        }
        return List.of(DoctorFinding.warning(
                "authentication",
                self.getExposedKeyspacesCount() > 0
                        ? KeyspaceRules.describeExposure(self.getExposedKeyspacesList())
                        : "disabled, so the client, HTTP, JSON lines, Redis and etcd ports of "
                                + DoctorFinding.named(open) + " need no user",
                "Whoever is admitted to the client or HTTP port can read and change all data, and lock out everybody else.",
                "Add an admin (ringkv user add NAME --role admin), and run ringkv auth enable."));
    }

    /** Checks the passwords of the keyspaces' users. It computes a hash for each password that may be empty. */
    static List<DoctorFinding> ofPasswords(AccessRules rules) {
        List<User> users = rules.getUsersList().stream()
                .filter(user -> user.getName().contains("/") && user.hasPassword())
                .toList();
        List<DoctorFinding> findings = new ArrayList<>();
        String empty = namesOf(users, hash -> !hash.getNotEmpty() && Passwords.matches("", hash));
        if (!empty.isEmpty()) {
            findings.add(DoctorFinding.failure(
                    "passwords",
                    "these users have an empty password: " + empty,
                    "Anybody who reaches the etcd port can sign in as one of them.",
                    "Run ringkv user passwd USER, with --delete for a user that signs in by certificate."));
        }
        String notPortable = namesOf(users, hash -> !hash.getBcrypt());
        if (!notPortable.isEmpty()) {
            findings.add(DoctorFinding.warning(
                    "password hashes",
                    "these users have no bcrypt hash: " + notPortable,
                    "Their passwords work here, but may not in an etcd that is restored from a snapshot.",
                    "Set each password again, with at most 72 bytes: ringkv user passwd USER."));
        }
        return findings;
    }

    private static String namesOf(List<User> users, Predicate<PasswordHash> isChosen) {
        List<String> names = users.parallelStream()
                .filter(user -> isChosen.test(user.getPassword()))
                .map(User::getName)
                .toList();
        return ListText.firstOf(names, USERS_NAMED);
    }
}
