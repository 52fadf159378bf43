/** Clusters as parameters of JUnit tests. */
package io.ringkv.testing.junit;
