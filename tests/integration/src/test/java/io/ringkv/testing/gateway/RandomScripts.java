package io.ringkv.testing.gateway;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes Lua scripts from a grammar in which {@code $n} stands for a number, {@code $s} for a string and {@code $v} for
 * any value.
 */
final class RandomScripts {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$([a-z])");

    private static final Map<String, List<String>> LITERALS = Map.of(
            "n",
                    List.of(
                            "1 2 3 7 255 (-1) (-129) 0.5 (-2.75) 0.1 65536 2147483647 (-2147483649) 4294967296 1700000000123 1e15 2^53"
                                    .split(" ")),
            "s",
                    List.of(
                            "''|'a'|'01067'|'1234567890123456789'|'20000000000000000000'|'-'|'5\\n'|' 0x1F '|'1e2'|'.5'|'1d'|'é'|'\\255z'|'Ab_c~1 {x}'|'\\v'"
                                    .split("\\|")),
            "i", List.of("1", "2", "3", "5", "(-1)", "(-2)"),
            "c", List.of("%a %c %d %l %p %s %u %w %x %W %P [%a_] [^%d] .".split(" ")),
            "f", List.of("b B h >H <i3 >I4 i8 d >f !4bi".split(" ")),
            "v", List.of("$n", "$s"));

    private static final Map<String, List<String>> RULES = Map.of(
            "n", """
                    ($n + $n)
                    ($n - $n)
                    ($n / 4)
                    ($n % 7)
                    math.floor($n)
                    math.max($n, $n)
                    #($s)
                    (tonumber($s) or 9)
                    (tonumber($s, 16) or 9)
                    ($s < $s and 1 or 2)
                    bit.band($n, $n)
                    bit.bxor($n, $n, $n)
                    bit.rshift($n, $i)
                    bit.rol($n, $i)
                    select('#', unpack({$n, nil, $s}))
                    (struct.unpack('>i2', $s .. 'xy'))
                    cmsgpack.unpack(cmsgpack.pack($n))""".lines().toList(),
            "s", """
                    ($s .. $v)
                    tostring($n)
                    string.sub($s, $i, $i)
                    string.upper($s)
                    string.reverse($s)
                    (string.gsub($s, '$c', '<%0>'))
                    (string.match($s, '$c+') or 'none')
                    bit.tohex($n, $i)
                    struct.pack('$f', $i, $i)
                    struct.pack('sc0', $s, $s)
                    cmsgpack.pack($v, {$v, {x = $v}, true})
                    cmsgpack.unpack(cmsgpack.pack({$s}))[1]
                    (function(t) t.x = $s return t.x end)({x = $n})
                    (function(t) table.sort(t) return table.concat(t, ',') end)({$s, $s, $s})""".lines().toList());

    private final Random random;

    RandomScripts(Random random) {
        this.random = random;
    }

    /** Numbers are returned as text, because a reply would drop their fractions. */
    String next() {
        return expand("return {$s, string.format('%.17g', $n)}", 3);
    }

    private String expand(String template, int depth) {
        return PLACEHOLDER.matcher(template).replaceAll(found -> {
            boolean nests = depth > 0 && RULES.containsKey(found.group(1)) && random.nextInt(4) > 0;
            List<String> choices = (nests ? RULES : LITERALS).getOrDefault(found.group(1), List.of());
            return Matcher.quoteReplacement(expand(choices.get(random.nextInt(choices.size())), depth - 1));
        });
    }
}
