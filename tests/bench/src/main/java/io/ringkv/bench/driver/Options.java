package io.ringkv.bench.driver;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** A command line, which {@code scripts/bench --help} describes: its plain words, and its flags with their values. */
record Options(List<String> words, Map<String, String> flags) {
    private static final Rule COUNT = new Rule("[1-9][0-9]{0,6}", "a whole number of 1 or more");
    private static final Rule TEXT = new Rule("[^-].*", "a value");
    private static final Map<String, Rule> RULES = Map.ofEntries(
            Map.entry("--rounds", COUNT),
            Map.entry("--window", new Rule("[1-9][0-9]{0,3}(\\.[0-9]+)?|0\\.[1-9][0-9]*", "0.1 seconds or more")),
            Map.entry("--warm-up", new Rule("[0-9]{1,5}", "a whole number of seconds")),
            Map.entry("--keys", new Rule("[1-9][0-9]{2,7}", "a number from 100 to 99999999")),
            Map.entry("--value-bytes", COUNT),
            Map.entry("--values", new Rule("compressible|random", "compressible or random")),
            Map.entry("--memory", new Rule("[1-9][0-9]{0,5}[mg]|off", "a size such as 1g, or off")),
            Map.entry("--rate", COUNT),
            Map.entry("--base-port", new Rule("[1-9][0-9]{3}|[1-5][0-9]{4}", "a port from 1000 to 59999")),
            Map.entry("--stores", TEXT),
            Map.entry("--steps", TEXT),
            Map.entry("--baseline", TEXT),
            Map.entry("--out", TEXT),
            Map.entry("--page", TEXT));

    /** These do not affect the figures. */
    private static final Set<String> LOCAL = Set.of("--out", "--page", "--base-port");

    private record Rule(String pattern, String expected) {}

    Options {
        words = List.copyOf(words);
    }

    /** Throws IllegalArgumentException for an unknown flag or a wrong value. */
    static Options parse(List<String> arguments) {
        List<String> words = new ArrayList<>();
        Map<String, String> flags = new LinkedHashMap<>();
        for (var rest = arguments.iterator(); rest.hasNext(); ) {
            String word = rest.next();
            Rule rule = RULES.get(word);
            if (rule != null) {
                String value = rest.hasNext() ? rest.next() : "";
                if (!value.matches(rule.pattern())) {
                    throw new IllegalArgumentException(word + " needs " + rule.expected() + ", got '" + value + "'");
                }
                flags.put(word, value);
            } else if (word.startsWith("-")) {
                throw new IllegalArgumentException("unknown option " + word);
            } else {
                words.add(word);
            }
        }
        return new Options(words, flags);
    }

    /** Adds those of the given flags, such as {@code --rounds 3 --window 2}, that are not set yet. */
    Options withDefaults(String defaults) {
        Map<String, String> all =
                new LinkedHashMap<>(parse(List.of(defaults.split(" ", -1))).flags());
        all.putAll(flags);
        return new Options(words, all);
    }

    boolean has(String flag) {
        return flags.containsKey(flag);
    }

    /** Returns the value of a flag, or the empty string. */
    String text(String flag) {
        return flags.getOrDefault(flag, "");
    }

    List<String> list(String flag) {
        return has(flag) ? List.of(text(flag).split(",", -1)) : List.of();
    }

    int number(String flag) {
        return Integer.parseInt(text(flag));
    }

    Duration time(String flag) {
        return Duration.ofMillis(Math.round(Double.parseDouble(text(flag)) * 1000));
    }

    boolean hasRandomValues() {
        return text("--values").equals("random");
    }

    /** The flags that another person needs to repeat the measurement, each after a blank. */
    String toRepeat() {
        return flags.entrySet().stream()
                .filter(flag -> !LOCAL.contains(flag.getKey()))
                .map(flag -> " " + flag.getKey() + " " + flag.getValue())
                .collect(Collectors.joining());
    }
}
