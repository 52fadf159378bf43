/** Raises the feature level of the cluster and its shards, and checks that all managers apply their log alike. */
@NullMarked
package io.ringkv.manager.control.upgrade;

import org.jspecify.annotations.NullMarked;
