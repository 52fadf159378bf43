/** The metrics of a server or manager, and their Prometheus text format. See docs/operate/monitor.md. */
@NullMarked
package io.ringkv.metrics;

import org.jspecify.annotations.NullMarked;
