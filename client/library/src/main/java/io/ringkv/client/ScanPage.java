package io.ringkv.client;

import java.util.List;
import java.util.Map;

/**
 * One page of a scan, in key order.
 *
 * @param entries the entries; empty only at the end of the scan
 * @param more whether more pages may follow
 * @param expiries the keys of the page that expire, each with only its lease, its deadline, or the rest of its TTL
 */
public record ScanPage(List<KeyValue> entries, boolean more, Map<Bytes, KeyExpiry> expiries) {

    /** Copies the collections. */
    public ScanPage {
        entries = List.copyOf(entries);
        expiries = Map.copyOf(expiries);
    }
}
