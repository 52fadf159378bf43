/**
 * The manager process: configuration, startup and shutdown. The only package that reads system clocks and randomness.
 */
@NullMarked
package io.ringkv.manager.main;

import org.jspecify.annotations.NullMarked;
