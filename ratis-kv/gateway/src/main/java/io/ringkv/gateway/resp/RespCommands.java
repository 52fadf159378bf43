package io.ringkv.gateway.resp;

import java.util.Set;

/** The names of the commands that the Redis port serves. */
public final class RespCommands {

    static final String ON_CONNECTION =
            "AUTH HELLO QUIT PING ECHO TIME CLIENT SELECT COMMAND CONFIG INFO MULTI EXEC DISCARD UNWATCH SCRIPT";

    /**
     * Only these are carried out. All but AUTH, HELLO and QUIT need a signed-in user while authentication is enabled.
     */
    public static final Set<String> COMMANDS = Set.of((ON_CONNECTION
                    + " WATCH GET MGET EXISTS SET SETEX PSETEX SETNX MSET MSETNX DEL UNLINK TOUCH TYPE RENAME RENAMENX COPY"
                    + " GETSET GETDEL GETEX STRLEN APPEND GETRANGE SUBSTR SETRANGE INCR DECR INCRBY DECRBY INCRBYFLOAT"
                    + " EXPIRE PEXPIRE EXPIREAT PEXPIREAT PERSIST TTL PTTL EXPIRETIME PEXPIRETIME"
                    + " SCAN KEYS DBSIZE FLUSHDB FLUSHALL EVAL EVALSHA EVAL_RO EVALSHA_RO")
            .split(" "));

    private RespCommands() {}
}
