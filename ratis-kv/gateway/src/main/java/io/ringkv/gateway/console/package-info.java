/** The HTTP routes of the web console and of the metrics. See docs/operate/monitor.md. */
@NullMarked
package io.ringkv.gateway.console;

import org.jspecify.annotations.NullMarked;
