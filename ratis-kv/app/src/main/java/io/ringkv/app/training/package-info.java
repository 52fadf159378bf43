/** The run from which the launcher makes a node's AOT cache. */
@NullMarked
package io.ringkv.app.training;

import org.jspecify.annotations.NullMarked;
