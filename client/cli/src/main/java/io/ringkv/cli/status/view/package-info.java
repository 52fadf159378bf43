/** Interprets and formats a cluster's status for the commands that show it or wait for it. */
@NullMarked
package io.ringkv.cli.status.view;

import org.jspecify.annotations.NullMarked;
