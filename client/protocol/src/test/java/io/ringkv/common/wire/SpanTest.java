package io.ringkv.common.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.ringkv.common.ring.KeyHash;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpanTest {
    private static List<ByteString> words(int lengthMax) {
        return IntStream.rangeClosed(1, lengthMax)
                .boxed()
                .flatMap(length ->
                        Lists.cartesianProduct(Collections.nCopies(length, List.of("a", "{", "}", "~"))).stream())
                .map(letters -> ByteString.copyFromUtf8(String.join("", letters)))
                .toList();
    }

    @Test
    void everyKeyOfASpanHasOneOfItsTokensAndItsCommonPrefix() {
        List<ByteString> words = words(4);
        for (ByteString start : words) {
            for (ByteString end : words) {
                Span span = new Span(start, end);
                if (span.hasOneToken() && !span.isEmpty()) {
                    assertThat(words.stream().filter(span::contains))
                            .allMatch(key -> span.tokens().contains(KeyHash.token(key.toByteArray()))
                                    && key.startsWith(span.commonPrefix()));
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"a5,c,a b", "x/1,x/30,x/1 x/2 x/3", "x/,x/3,x/", "x/!,x/~,x/", "a,'',''"})
    void boundsAreCoveredByFewNarrowPrefixes(String start, String end, String expected) {
        Span span = new Span(ByteString.copyFromUtf8(start), ByteString.copyFromUtf8(end));

        assertThat(span.coveringPrefixes()).map(ByteString::toStringUtf8).containsExactly(expected.split(" ", -1));
        assertThat(new SpanUnion(span.coveringPrefixes().stream()
                                .map(Span::ofPrefix)
                                .toList())
                        .covers(span))
                .isTrue();
    }

    @Test
    void aUnionHasExactlyTheKeysOfItsSpans() {
        List<ByteString> bounds =
                Stream.concat(Stream.of(ByteString.EMPTY), words(1).stream()).toList();
        List<Span> all = Lists.cartesianProduct(bounds, bounds).stream()
                .map(pair -> new Span(pair.get(0), pair.get(1)))
                .toList();
        List<ByteString> keys = words(2);
        for (List<Span> spans : Lists.cartesianProduct(all, all, all)) {
            SpanUnion union = new SpanUnion(spans);
            assertThat(keys)
                    .as("%s", spans)
                    .allMatch(key ->
                            union.covers(Span.ofKey(key)) == spans.stream().anyMatch(span -> span.contains(key)));
        }
    }

    @ParameterizedTest
    @CsvSource({"{a},true", "x/{a}/y,true", "{a,false", "{}{a},false", "a},false"})
    void aPrefixHasOneTokenIfItHasAWholeTag(String prefix, boolean expected) {
        assertThat(Span.ofPrefix(ByteString.copyFromUtf8(prefix)).hasOneToken()).isEqualTo(expected);
    }
}
