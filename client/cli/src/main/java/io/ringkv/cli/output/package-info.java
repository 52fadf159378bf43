/** Output formats of commands: human-readable tables, JSON for programs, and raw bytes for pipes. */
package io.ringkv.cli.output;
