/** The events that applied commands record in the cluster's history. Pure. */
@NullMarked
package io.ringkv.manager.state.event;

import org.jspecify.annotations.NullMarked;
