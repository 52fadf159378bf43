package io.ringkv.raft;

import java.util.HexFormat;
import java.util.Objects;

/**
 * The id and Raft address of a voter.
 *
 * <p>The address is the one that the member had when it was added. Connections go to its current one, which
 * {@link RaftNode#addresses} knows.
 *
 * @param id identity of the process (a server or manager id), not zero
 * @param address {@code host:port} of its Raft port, as others reach it
 */
public record RaftMember(long id, String address) {
    /** @throws IllegalArgumentException if the id is zero or the address is not {@code host:port} */
    public RaftMember {
        Objects.requireNonNull(address, "address");
        if (id == 0) {
            throw new IllegalArgumentException("member id: 0 (expected: not zero)");
        }
        int colon = address.lastIndexOf(':');
        if (colon <= 0 || colon == address.length() - 1) {
            throw new IllegalArgumentException("raft address: '" + address + "' (expected: HOST:PORT)");
        }
    }

    /** As servers and managers are named elsewhere, with the address. */
    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(id) + "@" + address;
    }
}
