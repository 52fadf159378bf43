/** Commands for keys that expire, and for leases, locks and elections. */
package io.ringkv.cli.lease;
