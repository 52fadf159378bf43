package io.ringkv.testing.lab.history;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The input or output of an operation: nothing, a text, or a list. Numbers are stored as decimal text. */
public sealed interface Datum {

    /** Returns the empty value, which stands for an absent key or a reply without a result. */
    static Datum nothing() {
        return Nothing.NOTHING;
    }

    /** Returns a text, or {@link #nothing} if it is null. */
    static Datum of(@Nullable String text) {
        return text == null ? Nothing.NOTHING : new Text(text);
    }

    /** Returns a number as decimal text. */
    static Datum of(long number) {
        return new Text(Long.toString(number));
    }

    /** Returns a list of values. */
    static Datum of(List<Datum> items) {
        return new Items(items);
    }

    /** Returns a list of texts. */
    static Datum ofTexts(List<String> texts) {
        return new Items(texts.stream().map(Datum::of).toList());
    }

    /** Returns the text, or null if this is not a text. */
    default @Nullable String text() {
        return this instanceof Text text ? text.value() : null;
    }

    /** Returns the elements, or an empty list if this is not a list. */
    default List<Datum> items() {
        return this instanceof Items several ? several.parts() : List.of();
    }

    /** The empty value. */
    enum Nothing implements Datum {
        NOTHING;

        @Override
        public String toString() {
            return "nothing";
        }
    }

    /**
     * One value.
     *
     * @param value the text
     */
    record Text(String value) implements Datum {
        /** Rejects null. */
        public Text {
            Objects.requireNonNull(value, "value");
        }

        @Override
        public String toString() {
            return value;
        }
    }

    /**
     * A list of values.
     *
     * @param parts the values; their order is defined by the operation
     */
    record Items(List<Datum> parts) implements Datum {
        /** Copies the list. */
        public Items {
            parts = List.copyOf(parts);
        }

        @Override
        public String toString() {
            return parts.toString();
        }
    }
}
