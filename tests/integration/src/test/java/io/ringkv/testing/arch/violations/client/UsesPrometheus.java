package io.ringkv.testing.arch.violations.client;

import io.prometheus.metrics.model.snapshots.Labels;

/** Breaks a rule on purpose: Prometheus only in the metrics package. */
public final class UsesPrometheus {
    final Class<?> other = Labels.class;
}
