/**
 * Typed settings, and the loading of their values from flags, environment variables and a YAML file.
 *
 * <p>A flag overrides the environment, the environment overrides the file, and the file overrides the default. An
 * unknown key is an error, because a misspelled one would otherwise be ignored silently.
 */
@NullMarked
package io.ringkv.process.config;

import org.jspecify.annotations.NullMarked;
