package io.ringkv.common.wire;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The keys that lie in any of some spans. A lookup takes logarithmic time. Immutable. */
public final class SpanUnion {
    /** By their starts. No two overlap or touch. */
    private final NavigableMap<ByteString, Span> merged = new TreeMap<>(KeyspaceMessages.KEY_ORDER);

    public SpanUnion(Collection<Span> spans) {
        Span last = null;
        for (Span span : spans.stream()
                .filter(each -> !each.isEmpty())
                .sorted(Comparator.comparing(Span::start, KeyspaceMessages.KEY_ORDER))
                .toList()) {
            if (last == null || !(last.contains(span.start()) || last.end().equals(span.start()))) {
                last = span;
            } else if (!last.covers(span)) {
                last = new Span(last.start(), span.end());
            }
            merged.put(last.start(), last);
        }
    }

    public boolean covers(Span span) {
        Map.Entry<ByteString, Span> around = merged.floorEntry(span.start());
        return around != null && around.getValue().covers(span);
    }
}
