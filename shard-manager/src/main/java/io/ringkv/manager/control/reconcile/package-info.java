/** Control loops that start and drive operations until the cluster matches the desired placement. */
@NullMarked
package io.ringkv.manager.control.reconcile;

import org.jspecify.annotations.NullMarked;
