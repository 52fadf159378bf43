/** How the callers of all workloads reach the store: their clients, commits, command processes and key names. */
@NullMarked
package io.ringkv.lab.workload.call;

import org.jspecify.annotations.NullMarked;
