/** The {@code ring} commands, and the drawing of the ring as text and as SVG. */
package io.ringkv.cli.ring;
