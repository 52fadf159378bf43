package io.ringkv.testing.ring;

import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.CancelOperation;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.HistoryEvent;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.OperationsQuestion;
import io.ringkv.rpc.PauseOperations;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.RingHistoryQuestion;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Asks the managers of a {@link TestRing} and tells them what to do, whichever leads. Used by one thread. */
final class RingOperator {
    private static final Duration CALL = Duration.ofSeconds(2);
    private static final Set<ErrorFamily> REFUSALS = EnumSet.of(
            ErrorFamily.INVALID_ARGUMENT, ErrorFamily.NOT_FOUND, ErrorFamily.CONDITION_FAILED, ErrorFamily.FORBIDDEN);
    private static final Pattern NUMBER = Pattern.compile("[0-9]+");

    private final Supplier<RingKvClient> client;

    /**
     * Does nothing yet.
     *
     * @param client asked for each time, since there is none before the ring has members
     */
    RingOperator(Supplier<RingKvClient> client) {
        this.client = client;
    }

    /** Changes the cluster, as an operator would; asks again while no manager leads. */
    ChangeReply change(ChangeRequest request) {
        ChangeReply[] reply = new ChangeReply[1];
        TestRing.await("a manager to make " + request, () -> {
            try {
                reply[0] = client.get().admin().change(request, CALL).join();
                return true;
            } catch (CompletionException e) {
                return passOver(e);
            }
        });
        return reply[0];
    }

    /** Asks the manager; again while none leads. */
    Answer ask(Question question) {
        Answer[] answer = new Answer[1];
        TestRing.await("a manager to answer " + question, () -> {
            try {
                answer[0] = client.get().admin().ask(question, CALL).join();
                return true;
            } catch (CompletionException e) {
                return passOver(e);
            }
        });
        return answer[0];
    }

    private static boolean passOver(CompletionException e) {
        if (e.getCause() instanceof RingKvException failure && !REFUSALS.contains(failure.family())) {
            return false;
        }
        throw e;
    }

    /** Empties a server, or keeps it after all. */
    void drain(String server, boolean on) {
        var unused = change(ChangeRequest.newBuilder()
                .setDrainServer(DrainServer.newBuilder().setServer(server).setOn(on))
                .build());
    }

    void pause(boolean paused) {
        var unused = change(ChangeRequest.newBuilder()
                .setPauseOperations(PauseOperations.newBuilder().setPaused(paused))
                .build());
    }

    void cancel(long operation) {
        var unused = change(ChangeRequest.newBuilder()
                .setCancelOperation(CancelOperation.newBuilder().setNumber(operation))
                .build());
    }

    /** Operations that are kept, those under way first. */
    List<OperationStatus> operations() {
        return ask(Question.newBuilder()
                        .setOperations(OperationsQuestion.getDefaultInstance())
                        .build())
                .getOperations()
                .getOperationsList();
    }

    /** The operation as it is now. */
    OperationStatus operation(long number) {
        return operations().stream()
                .filter(operation -> operation.getNumber() == number)
                .findFirst()
                .orElseThrow(() -> new AssertionError("operation " + number + " is not known"));
    }

    static boolean isOver(OperationStatus operation) {
        return List.of("DONE", "FAILED", "CANCELLED").contains(operation.getStatus());
    }

    /** Shards whose first leader has been chosen for good: leaders move until then. */
    long shardsWithSettledLeaders() {
        return events().stream()
                .map(HistoryEvent::getText)
                .filter(text -> text.contains("initial leaders settled"))
                .flatMap(text -> NUMBER.matcher(text).results())
                .count();
    }

    /** What happened to the cluster, oldest first. */
    List<HistoryEvent> events() {
        return ask(Question.newBuilder()
                        .setRingHistory(RingHistoryQuestion.newBuilder().setUnpublished(true))
                        .build())
                .getRingHistory()
                .getEventsList();
    }
}
