/** What the engines of a server share: their settings, threads, write buffer budget and disk reserve. */
@NullMarked
package io.ringkv.store.engine.budget;

import org.jspecify.annotations.NullMarked;
