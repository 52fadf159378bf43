/** The prompt and script runner of {@code ringkv shell} and {@code ringkv dev}. See docs/reference/shell.md. */
package io.ringkv.cli.shell;
