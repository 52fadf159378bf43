/**
 * The pressure on the CPU and the shares of keyspaces on one server, and the metrics and log lines that show who waits
 * and why.
 */
@NullMarked
package io.ringkv.admission;

import org.jspecify.annotations.NullMarked;
