package io.ringkv.admission;

import java.util.Locale;

/** Why a request of a keyspace waits or is refused. */
public enum WaitReason {
    RATE("The keyspace exceeds its request rate"),
    SHARE("The keyspace exceeds its share of the server"),
    REQUESTS("The keyspace has too many requests in flight"),
    BYTES("Too many large writes of the keyspace are waiting"),
    SHARD("The keyspace exceeds its share of the server that leads its shard");

    private final String refusal;

    WaitReason(String refusal) {
        this.refusal = refusal;
    }

    /** The message for a request that is refused for this reason. */
    public String refusal() {
        return refusal;
    }

    /** False for the bounds on requests in flight, at which any burst waits briefly. */
    boolean limitsRate() {
        return switch (this) {
            case RATE, SHARE, SHARD -> true;
            case REQUESTS, BYTES -> false;
        };
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
