package io.ringkv.cli.plan;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.PlanQuestion;
import org.jspecify.annotations.Nullable;

/** Base class of commands that show what a change would cost. They change nothing. */
abstract class PlanCommand extends ClientCommand {

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        return PlanReport.show(client, console, question().build(), change(), timeout());
    }

    /** The change to plan. */
    abstract PlanQuestion.Builder question();

    /** The request that makes the planned change, or null if the change cannot be applied by a command. */
    @Nullable
    ChangeRequest change() {
        return null;
    }
}
