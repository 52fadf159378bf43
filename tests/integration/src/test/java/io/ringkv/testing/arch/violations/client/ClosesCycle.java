package io.ringkv.testing.arch.violations.client;

import io.ringkv.testing.arch.violations.raft.NamesProcess;

/** Closes the cycle from raft over process to client. */
record ClosesCycle(NamesProcess raft) {}
