/** Creates a cluster and its manager group, and prepares managers that join later. */
@NullMarked
package io.ringkv.manager.bootstrap;

import org.jspecify.annotations.NullMarked;
