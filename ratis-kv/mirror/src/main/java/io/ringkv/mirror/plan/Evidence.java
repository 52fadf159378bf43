package io.ringkv.mirror.plan;

/**
 * What the keys of both sides have shown about the claim that the source continues the mirror.
 *
 * @param detail a sentence for the operator, unless they are equal
 */
public record Evidence(Kind kind, String detail) {
    public static final Evidence NONE = new Evidence(Kind.NONE, "");
    public static final Evidence EQUAL = new Evidence(Kind.EQUAL, "");

    /** The source's present keys are the only evidence if it cannot be read at the mirror's revision any more. */
    public enum Kind {
        /** The keys have not been read. */
        NONE,
        /** All keys are equal at the mirror's revision. */
        EQUAL,
        /**
         * No present key of the source contradicts the mirror, and at least one is unchanged since the mirror's
         * revision.
         */
        AGREES,
        /** The same, but all present keys of the source were written after the mirror's revision. */
        UNDECIDED,
        /** The source shows no trace of a write of the mirror, or of a later one. It may have gone back. */
        LACKS_LATEST,
        /** The source cannot have come from the mirror's state. */
        DIFFERS
    }
}
