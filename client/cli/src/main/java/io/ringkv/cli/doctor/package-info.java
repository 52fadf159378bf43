/** The {@code doctor} command and its checks of a cluster and of a machine. */
@NullMarked
package io.ringkv.cli.doctor;

import org.jspecify.annotations.NullMarked;
