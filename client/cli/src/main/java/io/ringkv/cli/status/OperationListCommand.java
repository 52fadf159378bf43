package io.ringkv.cli.status;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.OperationView;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.OperationsQuestion;
import io.ringkv.rpc.Question;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv op list}. */
@Command(
        name = "list",
        description = "List the operations in progress: replica moves, leader transfers and repairs.",
        footer = {"", "Examples:", "  ringkv op list", "  ringkv op list --all -o jsonl"})
public final class OperationListCommand extends InspectCommand {

    @Option(names = "--all", description = "Include finished operations; the latest 100 are kept.")
    private boolean all;

    private List<OperationStatus> asked = List.of();

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        if (all) {
            Question.Builder question = Question.newBuilder().setOperations(OperationsQuestion.getDefaultInstance());
            asked = ask(client, question).getOperations().getOperationsList();
        }
        return super.run(client, console);
    }

    @Override
    protected int inspect(ClusterView view, Console console) {
        List<OperationStatus> operations = all ? asked : view.status().getOperationsList();
        Map<String, @Nullable Object> document = Console.document();
        document.put("paused", view.status().getOperationsPaused());
        list(
                console,
                "operations",
                operations,
                document,
                operation -> OperationView.describe(view, operation),
                operation -> Long.toString(operation.getNumber()),
                () -> OperationView.table(view, operations));
        if (view.status().getOperationsPaused()) {
            console.say("Operations are paused; run ringkv op resume to continue.");
        }
        return 0;
    }
}
