package io.ringkv.cli.admin;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class of commands that change the cluster. They are idempotent: repeating one succeeds and changes nothing. */
abstract class ChangeCommand extends ClientCommand {

    @Option(
            names = "--if-epoch",
            paramLabel = "EPOCH",
            description = "Make the change only if the ring is still at this epoch; otherwise exit with code 11. "
                    + "See --plan.")
    private long ringEpoch;

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        ChangeReply reply = change(client);
        print(reply, describe(reply), console);
        return 0;
    }

    final ChangeReply change(RingKvClient client) throws Exception {
        return client.admin().change(request().build(), acceptanceTimeout()).get();
    }

    /** How long the managers have to accept the change. */
    Duration acceptanceTimeout() {
        return timeout();
    }

    final ChangeRequest.Builder request() {
        return change().setExpectedRingEpoch(Math.max(0, ringEpoch));
    }

    /** The word before this command's name, for those that both {@code server} and {@code node} have. */
    final String group() {
        return spec().parent().name();
    }

    /** The same at the start of a sentence. */
    final String subject() {
        return group().equals("node") ? "Node" : "Server";
    }

    /** The request to send to the manager. */
    abstract ChangeRequest.Builder change();

    /** Describes the result in one human-readable sentence. */
    abstract String describe(ChangeReply reply);

    static void print(ChangeReply reply, String sentence, Console console) {
        printResult(reply, sentence, console);
        printNotices(reply, console);
    }

    /** In JSON, the notices are part of the result. */
    static void printNotices(ChangeReply reply, Console console) {
        if (!console.json()) {
            reply.getNoticesList().forEach(console::say);
        }
    }

    static void printResult(ChangeReply reply, String sentence, Console console) {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("changed", reply.getChanged());
            document.put("ringEpoch", reply.getRingEpoch());
            document.put("notices", reply.getNoticesList());
            if (reply.getChildShard() != 0) {
                document.put("childShard", reply.getChildShard());
                document.put("operation", reply.getOperation() == 0 ? null : reply.getOperation());
            }
            console.document(document);
            return;
        }
        console.line(sentence);
    }
}
