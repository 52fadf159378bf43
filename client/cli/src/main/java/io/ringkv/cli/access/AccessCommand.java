package io.ringkv.cli.access;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.Table;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.AccessReport;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.support.text.NearestName;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** Base class of the commands that change the access rules. */
abstract class AccessCommand extends ClientCommand {

    /** Has room for the password checks of several processes. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @Override
    protected final Duration defaultTimeout() {
        return TIMEOUT;
    }

    @Override
    protected final int run(RingKvClient client, Console console) throws Exception {
        ChangeRequest request =
                ChangeRequest.newBuilder().setChangeAccess(change()).build();
        ChangeReply reply = client.admin().change(request, timeout()).get();
        String token = newToken();
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("changed", reply.getChanged());
            document.put("notices", reply.getNoticesList());
            if (token != null) {
                document.put("token", token);
            }
            console.document(document);
        } else {
            console.line(token != null ? token : reply.getChanged() ? done() : "Nothing changed: " + unchanged());
            reply.getNoticesList().forEach(console::warn);
        }
        AccessChange change = request.getChangeAccess();
        if (!reply.getChanged() && (change.getDeleteUser() || change.getDeleteRole())) {
            // The exit code is 0, so a misspelled name could leave access in place unnoticed.
            String kind = change.getDeleteUser() ? "user" : "role";
            console.warn(
                    "No " + kind + " was deleted. " + suggestion(client, change) + "See ringkv " + kind + " list.");
        }
        return 0;
    }

    private String suggestion(RingKvClient client, AccessChange deletion) throws InterruptedException {
        AccessRules rules;
        try {
            rules = report(client, timeout()).getRules();
        } catch (ExecutionException | RingKvException e) {
            return ""; // the command itself has succeeded
        }
        List<String> names = deletion.getDeleteUser()
                ? rules.getUsersList().stream().map(User::getName).toList()
                : rules.getRolesList().stream().map(Role::getName).toList();
        String nearest = NearestName.find(deletion.getName(), names);
        return nearest == null ? "" : "Did you mean " + nearest + "? ";
    }

    abstract AccessChange.Builder change();

    /** What to print after a change. */
    abstract String done();

    /** Why there was nothing to change. */
    String unchanged() {
        return "that is already so.";
    }

    /** The token that {@link #change} has created, which is printed instead of a sentence. */
    @Nullable
    String newToken() {
        return null;
    }

    static AccessReport report(RingKvClient client, Duration timeout) throws InterruptedException, ExecutionException {
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.getDefaultInstance())
                .build();
        return client.admin().ask(question, timeout).get().getAccess();
    }

    /** Prints one list as a table, or as a field of a JSON document. */
    static int print(Console console, String field, List<?> objects, Table table) {
        if (console.json()) {
            console.document(field, objects);
        } else {
            console.table(table);
        }
        return 0;
    }
}
