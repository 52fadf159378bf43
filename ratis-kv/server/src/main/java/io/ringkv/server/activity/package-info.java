/** Follows which keyspaces of a replica change, for watchers and for the reports to the manager. */
@NullMarked
package io.ringkv.server.activity;

import org.jspecify.annotations.NullMarked;
