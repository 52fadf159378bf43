package io.ringkv.etcd.call;

import io.ringkv.auth.rules.DeletedLives;
import io.ringkv.rpc.ConfirmedKeyspace;

/**
 * For what a connection's client certificate has been checked. The result holds until the name has another deletion, an
 * admin changes which certificates it accepts, or the feature level rises.
 */
record CertificateScope(String keyspace, DeletedLives deleted, ConfirmedKeyspace confirmed, boolean isDated) {}
