package io.ringkv.gateway.http;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.net.Failures;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The handlers of an HTTP port. Routes may be added from any thread, also while the port is open. */
public final class Routes {
    private final List<Route> routes = new CopyOnWriteArrayList<>();

    private final String adviceForUnknownPath;

    /** Creates the routes of the HTTP port. */
    public Routes() {
        this("See /openapi.json for all paths");
    }

    public Routes(String adviceForUnknownPath) {
        this.adviceForUnknownPath = adviceForUnknownPath;
    }

    private record Route(String method, String pattern, Handler handler) {
        /** The part of the path that stands for the pattern's variable; null if the path does not match. */
        @Nullable
        String match(String path) {
            int variable = pattern.indexOf('{');
            if (variable < 0) {
                return path.equals(pattern) ? "" : null;
            }
            return path.regionMatches(0, pattern, 0, variable) ? path.substring(variable) : null;
        }
    }

    /**
     * Adds a route that needs a signed-in user while authentication is enabled. The one for GET also answers HEAD.
     *
     * @param pattern a path, such as {@code /metrics}. It may end with a variable, as in {@code /v1/kv/{key}}, which
     *     matches the whole rest of the path
     */
    public void add(String method, String pattern, Handler handler) {
        String action = "HTTP " + method + " " + pattern;
        routes.add(new Route(
                method,
                pattern,
                request -> request.login()
                        .signIn(request.header("Authorization"), action)
                        .thenCompose(signedIn -> handler.handle(request))));
    }

    /** Adds a route for GET that anybody may use, and whose response is known at once. It ignores credentials. */
    public void getPublic(String pattern, Function<Request, Response> responder) {
        addPublic("GET", pattern, request -> CompletableFuture.completedFuture(responder.apply(request)));
    }

    /** Adds a route whose handler checks credentials itself, if it needs any. */
    public void addPublic(String method, String pattern, Handler handler) {
        routes.add(new Route(method, pattern, handler));
    }

    /** Each route as its method, a space and its pattern. */
    public List<String> list() {
        return routes.stream().map(route -> route.method + " " + route.pattern).toList();
    }

    CompletableFuture<Response> handle(Request request) {
        Set<String> allowed = new TreeSet<>();
        for (Route route : routes) {
            String variable = route.match(request.path());
            if (variable != null && route.method.equals(request.method())) {
                return route.handler.handle(request.withVariable(variable));
            } else if (variable != null) {
                allowed.addAll(route.method.equals("GET") ? List.of("GET", "HEAD") : List.of(route.method));
            }
        }
        String path = Failures.quoted(request.path());
        if (allowed.isEmpty()) {
            throw RingKvException.builder(ErrorCode.NOT_FOUND)
                    .sentence("The path " + path + " does not exist")
                    .advice(adviceForUnknownPath)
                    .build();
        }
        RingKvException wrong = RingKvException.builder(ErrorCode.OPERATION_UNSUPPORTED)
                .sentence("The path " + path + " does not support the method " + Failures.quoted(request.method()))
                .advice("Use " + String.join(" or ", allowed))
                .build();
        return CompletableFuture.completedFuture(Response.error(405, wrong).with("Allow", String.join(", ", allowed)));
    }
}
