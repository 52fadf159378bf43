package io.ringkv.gateway.api;

import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.net.Failures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The headers If-Match and If-None-Match. The entity tag of a key is its mod revision.
 *
 * @param match the tags of If-Match, without their quotes; empty if there is no such header
 * @param noneMatch the tags of If-None-Match
 */
record Preconditions(List<String> match, List<String> noneMatch) {
    private static final String ANY = "*";
    private static final Pattern REVISION = Pattern.compile("[1-9][0-9]{0,17}");

    /** Digits without quotes are accepted too, because a shell removes the quotes so easily. */
    private static final Pattern TAG = Pattern.compile("\\*|[0-9]+|(W/)?\"[^\"]*\"");

    static Preconditions of(Request request) {
        return new Preconditions(tags(request, "If-Match", false), tags(request, "If-None-Match", true));
    }

    private static List<String> tags(Request request, String name, boolean matchesWeakTags) {
        String header = request.header(name);
        List<String> tags = new ArrayList<>();
        for (String part : header == null ? new String[0] : header.split(",", -1)) {
            String tag = part.strip();
            if (!TAG.matcher(tag).matches()) {
                throw Failures.invalid("The header " + name + " has " + Failures.quoted(tag)
                        + "; expected * or an ETag such as \"7\"");
            }
            tags.add((matchesWeakTags ? tag.replace("W/", "") : tag).replaceFirst("^\"([0-9]+)\"$", "$1"));
        }
        return List.copyOf(tags);
    }

    static String tagOf(long revision) {
        return "\"" + revision + "\"";
    }

    boolean isEmpty() {
        return match.isEmpty() && noneMatch.isEmpty();
    }

    /** The same condition in a form that a shard evaluates; null if there is none. */
    @Nullable
    Expectation expectation() {
        if (match.isEmpty()) {
            return noneMatch.equals(List.of(ANY)) ? Expectation.absent() : null;
        }
        boolean isOneRevision = noneMatch.isEmpty()
                && match.size() == 1
                && REVISION.matcher(match.get(0)).matches();
        return isOneRevision ? Expectation.revision(Long.parseLong(match.get(0))) : null;
    }

    boolean matchHolds(Optional<KeyValue> entry) {
        return match.isEmpty() || names(match, entry);
    }

    boolean hold(Optional<KeyValue> entry) {
        return matchHolds(entry) && !names(noneMatch, entry);
    }

    /** The error for an entry for which they do not hold. */
    RingKvException failure(Optional<KeyValue> entry) {
        return RingKvException.builder(matchHolds(entry) ? ErrorCode.KEY_EXISTS : ErrorCode.REVISION_MISMATCH)
                .detail("revision", entry.map(KeyValue::modRevision).orElse(0L))
                .build();
    }

    private static boolean names(List<String> tags, Optional<KeyValue> entry) {
        return entry.isPresent()
                && (tags.contains(ANY)
                        || tags.contains(Long.toString(entry.get().modRevision())));
    }
}
