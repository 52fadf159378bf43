package io.ringkv.cli.data;

import io.ringkv.client.RingKvClient;

/** A client whose writes wait for a later commit. */
public interface OpenTransaction {
    /** The client for what is no part of the transaction. */
    RingKvClient outside();
}
