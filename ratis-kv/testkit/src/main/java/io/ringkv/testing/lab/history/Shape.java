package io.ringkv.testing.lab.history;

/** Validates the inputs and outputs of functions, so that malformed history files are rejected before checking. */
final class Shape {
    private Shape() {}

    /**
     * Checks what an operation was given.
     *
     * @throws IllegalArgumentException if that is not what the function takes
     */
    @SuppressWarnings("ReferenceEquality")
    static void checkInput(Function function, Datum input) {
        switch (function) {
            case OPEN_ACCOUNTS -> require(areNumbers(input), function, input, "a list of balances");
            case TRANSFER ->
                require(areNumbers(input) && input.items().size() == 3, function, input, "source, target and amount");
            case TXN -> MicroOperation.allOf(input);
            case BALANCES -> {}
            case RANGE_READ, RANGE_WRITE -> RangeStep.of(input);
            case CAS, CAS_ALL ->
                require(
                        input.items().size() == 2 && input.items().stream().noneMatch(Datum.Items.class::isInstance),
                        function,
                        input,
                        "the expected value and the new value");
            case INCREMENT, COUNT -> require(isNumber(input), function, input, "a number");
            case WRITE, WRITE_ALL, ADD, INSERT, REMOVE ->
                require(input instanceof Datum.Text, function, input, "one value");
            case READ, SESSION_READ, DELETE, TOTAL, MEMBERS, READ_ALL, SCAN -> {}
            case CHANGE ->
                require(
                        input == Datum.nothing()
                                || (input.items().size() == 2
                                        && isNumber(input.items().get(1))),
                        function,
                        input,
                        "a value and its TTL, or nothing");
            case ATTACH, RELEASE, GUARDED_WRITE, OVERDUE_READ -> require(isNumber(input), function, input, "a number");
            case ACQUIRE -> require(input instanceof Datum.Text, function, input, "the name of a lease");
            case LIST,
                    WATCH,
                    RENEW,
                    REVOKE,
                    EXISTS,
                    CONTEND,
                    REVOKED_WRITE,
                    READ_POINT,
                    COMPARE_POINT,
                    RESTORE_POINT -> {}
        }
    }

    /**
     * Checks what an operation that happened has returned.
     *
     * @throws IllegalArgumentException if that is not what the function gives
     */
    @SuppressWarnings("ReferenceEquality")
    static void checkOutput(Function function, Datum output) {
        switch (function) {
            case BALANCES -> require(areNumbers(output), function, output, "a list of balances");
            case TXN -> MicroOperation.allOf(output);
            case OPEN_ACCOUNTS, TRANSFER -> {}
            case INCREMENT -> require(isNumber(output), function, output, "the sum");
            case COUNT -> require(output == Datum.nothing() || isNumber(output), function, output, "the sum");
            case MEMBERS, READ_ALL, SCAN, RANGE_READ, RANGE_WRITE ->
                require(
                        output instanceof Datum.Items
                                && output.items().stream().noneMatch(Datum.Items.class::isInstance),
                        function,
                        output,
                        "a list of values");
            case READ, SESSION_READ, TOTAL -> require(!(output instanceof Datum.Items), function, output, "one value");
            case WRITE, CAS, DELETE, ADD, WRITE_ALL, CAS_ALL, INSERT, REMOVE -> {}
            case CHANGE, ACQUIRE, GUARDED_WRITE -> require(isNumber(output), function, output, "a number");
            case LIST, WATCH -> {
                require(output instanceof Datum.Items, function, output, "a list of changes");
                output.items().forEach(ObservedChange::parse);
            }
            case EXISTS, OVERDUE_READ ->
                require(output.toString().matches("true|false"), function, output, "true or false");
            case ATTACH, RENEW, REVOKE, RELEASE, CONTEND, REVOKED_WRITE, READ_POINT, COMPARE_POINT, RESTORE_POINT -> {}
        }
    }

    private static boolean areNumbers(Datum datum) {
        return datum instanceof Datum.Items && datum.items().stream().allMatch(Shape::isNumber);
    }

    private static boolean isNumber(Datum datum) {
        String text = datum.text();
        if (text == null) {
            return false;
        }
        try {
            return Long.toString(Long.parseLong(text)).equals(text);
        } catch (NumberFormatException e) {
            return false;
        }
    }

    private static void require(boolean holds, Function function, Datum datum, String expected) {
        if (!holds) {
            throw new IllegalArgumentException(
                    "the value of " + function.text() + " is " + datum + " (expected: " + expected + ")");
        }
    }
}
