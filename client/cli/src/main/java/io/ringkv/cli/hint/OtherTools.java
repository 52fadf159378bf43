package io.ringkv.cli.hint;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** Tells users of etcdctl and redis-cli what to type instead of a word that {@code ringkv} does not know. */
public final class OtherTools {
    private OtherTools() {}

    /** Returns advice for an unknown subcommand, argument or flag of a command, or null if there is none. */
    public static @Nullable String advice(CommandSpec command, String word) {
        if (word.startsWith("-")) {
            return forFlag(command, word.split("=", 2)[0]);
        }
        String lower = word.toLowerCase(Locale.ROOT);
        if (command.subcommands().containsKey(lower) && !lower.equals(word)) {
            return "Commands are lower case: use " + lower;
        }
        return command.parent() == null ? forCommand(lower) : forArgument(command.name(), lower);
    }

    private static @Nullable String forCommand(String word) {
        return switch (word) {
            case "keys", "ls", "list" -> "Use ringkv scan PREFIX --keys-only";
            case "exists" -> "Use ringkv get KEY, which exits with 3 if the key does not exist";
            case "dbsize" -> "Use ringkv count";
            case "unlink" -> "Use ringkv del KEY";
            case "flushall", "flushdb" -> "To delete every key of the cluster, use ringkv del --all";
            case "setex", "psetex", "expire", "pexpire", "expireat" ->
                "A TTL is set with the value: ringkv put KEY VALUE --ttl 30s";
            case "persist" -> "To remove a TTL, write the value again: ringkv put KEY VALUE";
            case "pttl" -> "Use ringkv ttl KEY";
            case "setnx" -> "Use ringkv cas KEY VALUE --if-absent";
            case "getset" -> "To replace a value that you have read, use ringkv cas KEY NEW --expect OLD";
            case "incrby" -> "Use ringkv incr KEY 5";
            case "decr", "decrby" -> "Use ringkv incr KEY -- -1";
            case "mset" -> "Use ringkv txn 'put a 1' 'put b 2'";
            case "multi", "exec", "discard" -> "Use ringkv txn, or begin, commit and abort in the shell";
            case "subscribe", "psubscribe", "publish", "monitor" ->
                "To follow changes of keys, use ringkv watch --prefix PREFIX";
            case "hset", "hget", "hgetall", "lpush", "rpush", "lpop", "lrange", "sadd", "smembers", "zadd", "type" ->
                "Values are byte strings. Store each element under its own key, and use ringkv scan PREFIX";
            case "select" -> "There is one key space. Separate data by key prefix, and use ringkv scan PREFIX";
            case "ping", "info", "endpoint", "health" -> "Use ringkv status";
            case "member", "members" -> "Use ringkv server list, or ringkv manager list";
            case "alarm" -> "Use ringkv doctor";
            case "check" -> "Use ringkv doctor, or ringkv bench";
            case "snapshot", "save", "bgsave" -> "Use ringkv backup create DIR";
            case "defrag", "compaction" -> "To free disk space, use ringkv compact";
            case "make-mirror" -> "Use ringkv export, and then ringkv import";
            case "acl" -> "Use ringkv user, or ringkv role";
            default -> null;
        };
    }

    private static @Nullable String forArgument(String command, String word) {
        return switch (command + " " + word) {
            case "put ex", "put px", "put exat", "put pxat" -> forCommand("setex");
            case "put nx" -> forCommand("setnx");
            case "put xx" -> forCommand("getset");
            case "scan match", "scan count" -> "There is no cursor or pattern: use ringkv scan PREFIX --limit 100";
            case "lease keep-alive" -> "Use ringkv lease renew LEASE --keep-alive";
            case "lease timetolive" -> "Use ringkv lease list, or ringkv ttl KEY";
            case "user get", "role get" -> "Use ringkv " + command + " list";
            case "user grant-role" -> "Use ringkv user grant USER ROLE";
            case "user revoke-role" -> "Use ringkv user revoke USER ROLE";
            case "role grant-permission" -> "Use ringkv role grant ROLE readwrite PREFIX";
            case "role revoke-permission" -> "Use ringkv role revoke ROLE readwrite PREFIX";
            case "cluster info", "cluster nodes" -> forCommand("info");
            case "cluster slots", "cluster shards" -> "Use ringkv shard list";
            case "cluster keyslot" -> "Use ringkv locate KEY";
            default ->
                command.equals("get")
                        ? "For several keys use ringkv mget A B, and for a range ringkv scan --start A --end B"
                        : null;
        };
    }

    private static @Nullable String forFlag(CommandSpec command, String flag) {
        return switch (flag) {
            case "-p", "-u", "--host", "--port" -> ifAccepted(command, "--endpoints HOST:PORT");
            case "-a", "--pass", "--password" -> ifAccepted(command, "--password-file FILE");
            case "-w", "--write-out", "--json" -> ifAccepted(command, "-o json");
            case "--print-value-only", "--raw" -> ifAccepted(command, "-o raw");
            case "--cacert" -> ifAccepted(command, "--tls-ca FILE");
            case "--cert" -> ifAccepted(command, "--tls-cert FILE");
            case "--key" -> command.optionsMap().containsKey("--keys") ? null : ifAccepted(command, "--tls-key FILE");
            case "--command-timeout", "--dial-timeout" -> ifAccepted(command, "--timeout TIME");
            case "--rev" -> ifAccepted(command, command.name().equals("watch") ? "--from-revision N" : "--revision N");
            case "--from-key" -> "To read from a key onwards, use ringkv scan --start KEY";
            case "--count-only" -> "Use ringkv count PREFIX";
            case "--scan", "--pattern" -> forCommand("keys");
            default -> null;
        };
    }

    private static @Nullable String ifAccepted(CommandSpec command, String option) {
        return command.optionsMap().containsKey(option.split(" ", 2)[0]) ? "Use " + option : null;
    }
}
