/**
 * The {@code ringkv} command line. This module does not depend on server code; other modules add their commands through
 * {@link io.ringkv.cli.CommandProvider}. Only packages that provide commands may depend on this one.
 */
package io.ringkv.cli;
