package io.ringkv.metrics;

/** The gauges of one keyspace. */
public record KeyspaceGauges(
        String name, long revision, long keys, long leases, long dataBytes, long quotaBytes, long historyBytes) {

    public void sample(Samples samples) {
        String[] label = {"keyspace", name};
        samples.gauge("ringkv_keyspace_revision", "Current revision of a keyspace", revision, label);
        samples.gauge("ringkv_keyspace_keys", "Keys in a keyspace", keys, label);
        samples.gauge("ringkv_keyspace_leases", "Leases in a keyspace", leases, label);
        samples.gauge("ringkv_keyspace_data_bytes", "Size of the keys and values of a keyspace", dataBytes, label);
        samples.gauge("ringkv_keyspace_quota_bytes", "Size at which a keyspace refuses puts", quotaBytes, label);
        samples.gauge("ringkv_keyspace_history_bytes", "Size of the history of a keyspace", historyBytes, label);
    }
}
