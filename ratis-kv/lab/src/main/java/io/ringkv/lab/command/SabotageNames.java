package io.ringkv.lab.command;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.sabotage.Sabotage;

/** Parses {@code --sabotage}. Threading: stateless. */
public final class SabotageNames {
    private SabotageNames() {}

    /**
     * The sabotage of this name.
     *
     * @throws RingKvException INVALID_ARGUMENT if there is none
     */
    public static Sabotage of(String name) {
        Sabotage sabotage = Sabotage.named(name);
        if (sabotage == null) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "There is no sabotage '" + name + "'; see ringkv lab sabotages");
        }
        return sabotage;
    }
}
