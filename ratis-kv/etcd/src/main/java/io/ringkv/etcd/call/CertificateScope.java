package io.ringkv.etcd.call;

import io.ringkv.auth.rules.DeletedLives;

/**
 * For what a connection's client certificate has been checked. The result holds until the name has another deletion, or
 * an admin changes which certificates it accepts.
 */
record CertificateScope(String keyspace, DeletedLives deleted) {}
