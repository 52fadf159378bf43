package io.ringkv.cli.shell;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Splits typed text into commands and their arguments. Unlike a Unix shell, it changes nothing in a word except the
 * quotes around the whole of it, unless the syntax is {@link Syntax#DEV_SCRIPT}; docs/reference/shell.md has the rules.
 * Used once.
 */
final class LineParser {
    /**
     * One command.
     *
     * @param path the words up to the last that names a {@code ringkv} command; empty if none does
     * @param arguments the words after those
     * @param optionInValue a word in the value of {@code put} that was probably meant as an option
     */
    record Call(
            CommandSpec spec,
            List<String> path,
            List<String> arguments,
            @Nullable String optionInValue) {}

    /** The end of a value that looks like a long option, or like an option of Redis's SET. */
    private static final Pattern TRAILING_OPTION =
            Pattern.compile("--[a-zA-Z][^ ]*+( [^ ]++)?|(?i:[ep]x(at)? [0-9]++|nx)|XX|KEEPTTL");

    /** The characters that a backslash escapes in a script for {@code dev}. */
    private static final String ESCAPED = " \t\n\"';\\";

    static final List<String> NAMES = List.of(
            "connect",
            "disconnect",
            "remove",
            "add",
            "print",
            "logLevel",
            "loglevel",
            "quit",
            "exit",
            "begin",
            "commit",
            "abort");

    private final String text;
    private final Syntax syntax;
    private final CommandSpec root;
    private int position;
    private @Nullable String optionInValue;

    /** After one unbalanced bracket, no further ones are matched, so that parsing takes linear time. */
    private boolean matchesBrackets = true;

    private LineParser(String text, Syntax syntax, CommandSpec root) {
        this.text = text;
        this.syntax = syntax;
        this.root = root;
    }

    /**
     * Returns the commands of one or more lines.
     *
     * @throws RingKvException INPUT_MALFORMED if a quote is not closed
     */
    static List<Call> parse(String text, Syntax syntax, CommandSpec root) {
        LineParser parser = new LineParser(text, syntax, root);
        List<Call> calls = new ArrayList<>();
        for (; parser.position < text.length(); parser.position++) {
            if (parser.hasWord() && text.charAt(parser.position) == '#') {
                int end = text.indexOf('\n', parser.position);
                parser.position = end < 0 ? text.length() : end;
            } else if (parser.hasWord()) {
                calls.add(parser.call());
            }
        }
        return calls;
    }

    private Call call() {
        // Hints and manuals spell commands with the name of the program.
        if (peek().equals(root.name())) {
            position += root.name().length();
        }
        optionInValue = null;
        CommandSpec spec = root;
        List<String> path = new ArrayList<>();
        List<String> arguments = new ArrayList<>();
        while (hasWord() && !spec.subcommands().isEmpty()) {
            CommandLine below = spec.subcommands().get(peek());
            if (below != null) {
                spec = below.getCommandSpec();
                path.add(word());
            } else if (path.isEmpty() && nextOption(root) != null) {
                readOption(root, arguments);
            } else {
                break;
            }
        }
        if (spec.name().equals("put")) {
            readPut(spec, arguments);
        }
        while (hasWord()) {
            arguments.add(word());
        }
        return new Call(spec, path, arguments, optionInValue);
    }

    /** Puts the options first, so that neither key nor value can be mistaken for one. */
    private void readPut(CommandSpec put, List<String> arguments) {
        List<String> operands = new ArrayList<>();
        boolean optionsEnded = false;
        while (hasWord()) {
            if (!optionsEnded && peek().equals("--")) {
                optionsEnded = true;
                position += 2;
            } else if (!optionsEnded
                    && (nextOption(put) != null || (operands.size() != 1 && peek().matches("-+[a-zA-Z].*")))) {
                readOption(put, arguments);
            } else {
                operands.add(operands.size() == 1 ? value(optionsEnded ? null : put) : word());
            }
        }
        arguments.add("--");
        arguments.addAll(operands);
    }

    /** Reads one word if an option of the command or nothing follows it, and otherwise the rest of the command. */
    private String value(@Nullable CommandSpec put) {
        int start = position;
        String first = word();
        if (!hasWord() || (put != null && nextOption(put) != null)) {
            return first;
        }
        position = start;
        int end = start;
        String previous = "";
        String last = "";
        while (hasWord()) {
            if (put != null && optionInValue == null && nextOption(put) != null) {
                optionInValue = peek();
            }
            previous = last;
            last = peek();
            String unused = typedWord(false);
            end = position;
        }
        if (put != null && optionInValue == null) {
            if (TRAILING_OPTION.matcher(previous + " " + last).matches()) {
                optionInValue = previous;
            } else if (TRAILING_OPTION.matcher(last).matches()) {
                optionInValue = last;
            }
        }
        return text.substring(start, end);
    }

    private @Nullable OptionSpec nextOption(CommandSpec spec) {
        String name = peek().split("=", 2)[0];
        boolean attached = syntax == Syntax.DEV_SCRIPT && name.matches("-[a-z].+"); // such as -ojson
        return spec.optionsMap().get(attached ? name.substring(0, 2) : name);
    }

    private void readOption(CommandSpec spec, List<String> arguments) {
        String name = word();
        arguments.add(name);
        OptionSpec option = spec.optionsMap().get(name);
        if (option != null && option.arity().min() > 0 && hasWord()) {
            arguments.add(word());
        }
    }

    /** Skips blanks, and returns whether the command has another word. */
    private boolean hasWord() {
        while (position < text.length() && isBlank(text.charAt(position))) {
            position++;
        }
        return !endsCommand(position);
    }

    /** The next word, as if no character in it had a meaning. */
    private String peek() {
        return text.substring(position, wordEnd(position));
    }

    private String word() {
        String word = syntax == Syntax.DEV_SCRIPT ? unixWord() : null;
        return word != null ? word : typedWord(true);
    }

    /**
     * Reads a word as a Unix shell does, but keeps JSON, and backslashes before characters that need no escape. Reads
     * nothing and returns null if a quote is not closed.
     */
    private @Nullable String unixWord() {
        boolean isJson = peek().matches("(?s)[\\[{][^\"\\\\]*+(\".*)?");
        int i = isJson ? closingBracket(position) : position;
        StringBuilder word = new StringBuilder(text.substring(position, i));
        char quote = 0;
        for (; i < text.length() && (quote != 0 || !(isBlank(text.charAt(i)) || endsCommand(i))); i++) {
            char c = text.charAt(i);
            if (c == '\\' && quote != '\'' && i + 1 < text.length() && ESCAPED.indexOf(text.charAt(i + 1)) >= 0) {
                word.append(text.charAt(++i));
            } else if (quote == 0 && (c == '"' || c == '\'')) {
                quote = c;
            } else if (quote != 0 && c == quote) {
                quote = 0;
            } else {
                word.append(c);
            }
        }
        if (quote != 0) {
            return null;
        }
        position = i;
        return word.toString();
    }

    private String typedWord(boolean quotesMustClose) {
        int start = position;
        char first = text.charAt(start);
        if (first == '"' || first == '\'') {
            int close = closingQuote(start);
            if (close < 0 && quotesMustClose) {
                throw RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                        .sentence("The quote (" + first + ") at character " + (start + 1) + " is not closed")
                        .advice("If it is part of the text, put the text in the other kind of quotes")
                        .build();
            }
            if (close >= 0 && wordEnd(close + 1) == close + 1) {
                position = close + 1;
                String inside = text.substring(start + 1, close);
                return first == '"' ? inside.replace("\\\"", "\"") : inside;
            }
        }
        position = wordEnd(first == '{' || first == '[' ? closingBracket(start) : start);
        return text.substring(start, position);
    }

    private int closingQuote(int start) {
        char quote = text.charAt(start);
        int close = text.indexOf(quote, start + 1);
        while (quote == '"' && close >= 0 && text.charAt(close - 1) == '\\') {
            close = text.indexOf(quote, close + 1);
        }
        return close;
    }

    /** Finds the end of a JSON object or array. Returns {@code start} if the brackets are not balanced. */
    private int closingBracket(int start) {
        int depth = 0;
        boolean inString = false;
        for (int i = start; matchesBrackets && i < text.length(); i++) {
            char c = text.charAt(i);
            if (inString && c == '\\') {
                i++;
            } else if (c == '"') {
                inString = !inString;
            } else if (!inString && (c == '{' || c == '[')) {
                depth++;
            } else if (!inString && (c == '}' || c == ']') && --depth == 0) {
                return i;
            }
        }
        matchesBrackets = false;
        return start;
    }

    private int wordEnd(int from) {
        int end = from;
        while (!endsCommand(end) && !isBlank(text.charAt(end))) {
            end++;
        }
        return end;
    }

    private boolean endsCommand(int index) {
        if (index >= text.length() || text.charAt(index) == '\n') {
            return true;
        }
        if (syntax == Syntax.LINES || text.charAt(index) != ';') {
            return false;
        }
        int end = index + 1;
        while (end < text.length() && text.charAt(end) != ';' && !Character.isWhitespace(text.charAt(end))) {
            end++;
        }
        String next = text.substring(index + 1, end);
        return next.isEmpty() || root.subcommands().containsKey(next) || NAMES.contains(next);
    }

    private static boolean isBlank(char c) {
        return c == ' ' || c == '\t' || c == '\r';
    }
}
