/** The run from which the launcher makes a node's AOT cache on Java 25 and later. */
@NullMarked
package io.ringkv.app.training;

import org.jspecify.annotations.NullMarked;
