package io.ringkv.cli.admin;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.plan.PlanReport;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.PlanQuestion;
import picocli.CommandLine.Option;

/** Base class of changes that support {@code --plan}. */
abstract class PlannedChangeCommand extends ChangeCommand {

    @Option(
            names = "--plan",
            description = "Change nothing; show what the change would cost, or why it would be refused.")
    private boolean plan;

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        return plan
                ? PlanReport.show(client, console, plan().build(), request().build(), timeout())
                : execute(client, console);
    }

    /** Makes the change. */
    int execute(RingKvClient client, Console console) throws Exception {
        return super.run(client, console);
    }

    /** The change to plan. */
    abstract PlanQuestion.Builder plan();
}
