package io.ringkv.client;

import java.util.List;

/**
 * One page of a scan, in key order.
 *
 * @param entries the entries; empty only at the end of the scan
 * @param more whether more pages may follow
 */
public record ScanPage(List<KeyValue> entries, boolean more) {

    /** Copies the list. */
    public ScanPage {
        entries = List.copyOf(entries);
    }
}
