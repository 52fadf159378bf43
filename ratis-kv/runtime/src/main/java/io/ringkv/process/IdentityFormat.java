package io.ringkv.process;

/**
 * Converts the identity of a server or manager to and from the lines of its identity file. Stateless.
 *
 * @param <I> the identity
 */
public interface IdentityFormat<I> {

    /** The kind in one word, which tells its directories from those of other kinds: {@code server}, {@code manager}. */
    String kind();

    /** Encodes an identity. */
    IdentityLines write(I identity);

    /**
     * Decodes an identity.
     *
     * @throws IllegalArgumentException if the lines are invalid; the message says why
     */
    I read(IdentityLines lines);
}
