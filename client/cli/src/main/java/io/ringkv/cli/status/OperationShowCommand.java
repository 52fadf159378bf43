package io.ringkv.cli.status;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.OperationView;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.OperationsQuestion;
import io.ringkv.rpc.Question;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv op show N}. */
@Command(
        name = "show",
        description = "Show one operation: what it does and why, its current step, and any failure.",
        footer = {"", "Example:", "  ringkv op show 12"})
public final class OperationShowCommand extends InspectCommand {

    @Parameters(index = "0", paramLabel = "NUMBER", description = "Number of the operation.")
    private long number;

    private OperationStatus operation = OperationStatus.getDefaultInstance();

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        Question.Builder question = Question.newBuilder()
                .setOperations(OperationsQuestion.newBuilder().setNumber(Math.max(1, number)));
        operation = ask(client, question).getOperations().getOperations(0);
        return super.run(client, console);
    }

    @Override
    protected int inspect(ClusterView view, Console console) {
        Map<String, @Nullable Object> described = OperationView.describe(view, operation);
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.putAll(described);
            console.document(document);
            return 0;
        }
        described.forEach((name, value) -> {
            if (value != null && !value.equals("")) {
                console.line(name + " ".repeat(Math.max(1, 12 - name.length())) + value);
            }
        });
        return 0;
    }
}
