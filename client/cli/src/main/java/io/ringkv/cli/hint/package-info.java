/** Advice for common typing mistakes. A hint changes neither the exit code nor standard output. */
package io.ringkv.cli.hint;
