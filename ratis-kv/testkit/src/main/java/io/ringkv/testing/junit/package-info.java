/** A JUnit extension that passes embedded clusters to tests as parameters. */
package io.ringkv.testing.junit;
