package io.ringkv.gateway;

import com.google.protobuf.Int32Value;
import com.google.protobuf.StringValue;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.rpc.support.EventLoops;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The health checks of a process, served as {@code /livez}, {@code /readyz} and the gRPC service
 * {@code grpc.health.v1.Health}. Checks look only at the process' own state, and must not block. Thread-safe.
 */
public final class Health {
    private static final String SERVICE = "grpc.health.v1.Health";

    /** The numbers of HealthCheckResponse.ServingStatus. */
    private static final int SERVING = 1;

    private static final int NOT_SERVING = 2;
    private static final int SERVICE_UNKNOWN = 3;
    private static final long WATCH_MILLIS = 500;

    private final List<Check> liveness = new CopyOnWriteArrayList<>();
    private final List<Check> readiness = new CopyOnWriteArrayList<>();
    private volatile boolean running;
    private volatile BooleanSupplier hasStarted = () -> true;
    private volatile Supplier<String> explanation = () -> "";

    /** @param reason why it fails, if it can say more than its name */
    private record Check(String name, BooleanSupplier passes, Supplier<String> reason, boolean delaysStart) {
        Check(String name, BooleanSupplier passes) {
            this(name, passes, () -> "", true);
        }
    }

    /** The process is not ready before {@link #setRunning}. */
    public Health() {
        addReadiness("running", () -> running);
    }

    /** Adds a check whose failure calls for a restart. It is also part of readiness. */
    public void addLiveness(String name, BooleanSupplier passes) {
        liveness.add(new Check(name, passes));
        addReadiness(name, passes);
    }

    /** Adds a check whose failure calls for sending requests elsewhere. */
    public void addReadiness(String name, BooleanSupplier passes) {
        readiness.add(new Check(name, passes));
    }

    /** Adds a readiness check that supplies what the process waits for, or an empty string. */
    public void addWait(String name, Supplier<String> waitsFor) {
        readiness.add(new Check(name, () -> waitsFor.get().isEmpty(), waitsFor, true));
    }

    /** Adds a readiness check that fails by an operator's choice, so that a service manager does not wait for it. */
    public void addRouting(String name, BooleanSupplier passes) {
        readiness.add(new Check(name, passes, () -> "", false));
    }

    /** What keeps the process from ending its start, as one line; empty if nothing does. */
    public String waitsFor() {
        List<Check> failed = readiness.stream()
                .filter(check -> check.delaysStart && !check.passes.getAsBoolean())
                .toList();
        String reason = failed.isEmpty() ? "" : reasonFor(failed);
        return failed.isEmpty() || !reason.isEmpty()
                ? reason
                : "It waits for the checks " + failed.stream().map(Check::name).toList();
    }

    private String reasonFor(List<Check> failed) {
        return Stream.concat(Stream.of(explanation), failed.stream().map(Check::reason))
                .map(Supplier::get)
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** Adds the readiness check that ends the start of the process. */
    public void addStartup(String name, BooleanSupplier passes) {
        hasStarted = passes;
        addReadiness(name, passes);
    }

    /** Whether the process has finished starting and has not begun to stop, whatever the state of its cluster. */
    public boolean isServing() {
        return running && hasStarted.getAsBoolean();
    }

    /**
     * Sets the source of a line that tells why the process is not ready; it supplies an empty string if it does not
     * know.
     */
    public void explainWith(Supplier<String> source) {
        explanation = source;
    }

    /** Says that the process has finished starting, or has begun to stop. */
    public void setRunning(boolean isRunning) {
        running = isRunning;
    }

    void addTo(Routes routes) {
        routes.getPublic("/livez", request -> report(liveness, request));
        routes.getPublic("/readyz", request -> report(readiness, request));
    }

    private Response report(List<Check> checks, Request request) {
        StringBuilder lines = new StringBuilder();
        List<Check> failed = new ArrayList<>();
        for (Check check : checks) {
            boolean passes = check.passes.getAsBoolean();
            lines.append(passes ? "[+]" + check.name + " ok\n" : "[-]" + check.name + " failed\n");
            if (!passes) {
                failed.add(check);
            }
        }
        boolean healthy = failed.isEmpty();
        String reason = healthy ? "" : reasonFor(failed);
        lines.append(reason.isEmpty() ? "" : reason + "\n");
        boolean isVerbose = !healthy || request.parameters().containsKey("verbose");
        return Response.text(healthy ? 200 : 503, (isVerbose ? lines : "") + (healthy ? "ok\n" : "failed\n"));
    }

    /** The gRPC service. Its request and response have the wire format of these two wrappers, which saves a library. */
    public ServerServiceDefinition bindService(EventLoops loops) {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(method("Check", MethodDescriptor.MethodType.UNARY), ServerCalls.asyncUnaryCall(this::check))
                .addMethod(
                        method("Watch", MethodDescriptor.MethodType.SERVER_STREAMING),
                        ServerCalls.asyncServerStreamingCall((request, answers) -> watch(request, answers, loops)))
                .build();
    }

    private static MethodDescriptor<StringValue, Int32Value> method(String name, MethodDescriptor.MethodType type) {
        return MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(StringValue.getDefaultInstance()),
                        ProtoUtils.marshaller(Int32Value.getDefaultInstance()))
                .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, name))
                .setType(type)
                .build();
    }

    private int statusOf(StringValue service) {
        List<Check> checks = switch (service.getValue()) {
            case "", "readiness" -> readiness;
            case "liveness" -> liveness;
            default -> null;
        };
        if (checks == null) {
            return SERVICE_UNKNOWN;
        }
        return checks.stream().allMatch(check -> check.passes.getAsBoolean()) ? SERVING : NOT_SERVING;
    }

    private void check(StringValue service, StreamObserver<Int32Value> answer) {
        int status = statusOf(service);
        if (status == SERVICE_UNKNOWN) {
            answer.onError(Status.NOT_FOUND
                    .withDescription("The services are liveness, readiness and the empty name")
                    .asException());
        } else {
            answer.onNext(Int32Value.of(status));
            answer.onCompleted();
        }
    }

    private void watch(StringValue service, StreamObserver<Int32Value> answers, EventLoops loops) {
        AtomicInteger sent = new AtomicInteger();
        Runnable send = () -> {
            int status = statusOf(service);
            if (sent.getAndSet(status) != status) {
                answers.onNext(Int32Value.of(status));
            }
        };
        ScheduledFuture<?> timer =
                EventLoops.running(loops.group()).scheduleWithFixedDelay(send, 0, WATCH_MILLIS, TimeUnit.MILLISECONDS);
        ((ServerCallStreamObserver<Int32Value>) answers).setOnCancelHandler(() -> timer.cancel(false));
    }
}
